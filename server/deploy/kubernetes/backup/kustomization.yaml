# Needs the Secrets anchor-backup, with BACKUP_URL and AWS's variables, and anchor-backup-key.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - agent.yaml
  - verification.yaml
