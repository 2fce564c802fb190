# See docs/operate/kubernetes.md. tests/kubelet/chart_test.py keeps these manifests equal to the
# Helm chart, so change both together.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - services.yaml
  - statefulset.yaml
  - disruption-budget.yaml
