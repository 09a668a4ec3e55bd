apiVersion: keda.sh/v1alpha1
kind: TriggerAuthentication
metadata:
  name: escapement
spec:
  secretTargetRef:
    - {parameter: token, name: escapement, key: AUTOSCALER_TOKEN}
---
# Runs enough workers to start the backlog within a minute, and adds those for
# scheduled runs five minutes ahead. Keep lead above the time that a worker takes
# to start, including a new machine and the polling interval.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: worker
spec:
  scaleTargetRef:
    name: worker
  minReplicaCount: 1 # or 0 if cold starts are acceptable
  maxReplicaCount: 50
  triggers:
    - type: metrics-api
      authenticationRef:
        name: escapement
      metadata:
        url: http://escapement.escapement.svc:8080/autoscaler/api/v1/demand?within=1m&lead=5m
        authMode: bearer
        valueLocation: slots
        targetValue: "32" # each worker's CONCURRENCY
