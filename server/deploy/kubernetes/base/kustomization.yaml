# See docs/operate/kubernetes.md. The templates in server/deploy/helm give the reasons for the
# settings.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - services.yaml
  - statefulset.yaml
  - disruption-budget.yaml
