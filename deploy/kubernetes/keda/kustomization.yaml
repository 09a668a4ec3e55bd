# Scales the workers with demand. Requires KEDA.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [autoscaling.yaml]
