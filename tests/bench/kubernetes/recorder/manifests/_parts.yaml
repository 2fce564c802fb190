{{/*
The parts that manifests share. Each other file here is a template for one application: its
Deployment, and the objects that belong to it. applications.go has the values, and templates.go the
functions. All names, hosts and secrets are invented.
*/}}

{{define "labels"}}{app.kubernetes.io/name: {{.Name}}, app.kubernetes.io/version: "{{.Version}}", app.kubernetes.io/part-of: {{.Team}}, app.kubernetes.io/managed-by: pipeline}{{end}}

{{define "selector"}}{app.kubernetes.io/name: {{.Name}}}{{end}}

{{define "metadata"}}metadata: {name: {{.Name}}, labels: {{template "labels" .}}}{{end}}

{{define "account"}}apiVersion: v1
kind: ServiceAccount
{{template "metadata" .}}{{end}}

{{define "config"}}apiVersion: v1
kind: ConfigMap
{{template "metadata" .}}
data:{{end}}

{{define "secret"}}apiVersion: v1
kind: Secret
{{template "metadata" .}}
stringData:{{end}}

{{define "service"}}apiVersion: v1
kind: Service
{{template "metadata" .}}
spec:
  selector: {{template "selector" .}}{{end}}

{{define "deployment"}}apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{.Name}}
  labels: {{template "labels" .}}
  annotations:
    example.com/commit: "{{hex 40}}"
    kubernetes.io/change-cause: release {{.Version}} of {{.Name}} at {{now}}
spec:
  selector: {matchLabels: {{template "selector" .}}}{{end}}

{{define "restricted"}}securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, runAsNonRoot: true, capabilities: {drop: [ALL]}}{{end}}
