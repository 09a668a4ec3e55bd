# Scales the workers with demand. Requires KEDA.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [autoscaling.yaml]
patches:
  # A scale-in stops busy workers too. Each exits as soon as its runs finish, so
  # set the timeout above your longest job.
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: worker
      spec:
        template:
          spec:
            terminationGracePeriodSeconds: 3615
            containers:
              - name: service
                env:
                  - {name: DRAIN_TIMEOUT, value: 1h} # 15 s below the grace period
