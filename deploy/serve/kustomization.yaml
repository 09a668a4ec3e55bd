# Makes ../kubernetes run "escapement serve". See docs/deployment.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: escapement
resources: [../kubernetes]
configMapGenerator:
  - name: jobs
    files: [jobs/commands.conf, jobs/schedules.yaml]
    options: {disableNameSuffixHash: true} # an edit is reloaded, and restarts no node
  # Workers have no volume for a last valid copy. If they mount this ConfigMap instead, each
  # edit starts a rollout, which an invalid file stops while the old workers keep the old one.
  - name: worker-jobs
    files: [jobs/commands.conf]
patches:
  - target: {kind: StatefulSet|Deployment}
    patch: |
      - {op: add, path: /spec/template/spec/containers/0/command, value: [escapement, serve, --commands=/jobs/commands.conf]}
      - {op: add, path: /spec/template/spec/containers/0/volumeMounts/-, value: {name: jobs, mountPath: /jobs, readOnly: true}}
  - target: {kind: StatefulSet}
    patch: |
      - {op: add, path: /spec/template/spec/containers/0/args, value: [--schedules=/jobs/schedules.yaml]}
      - {op: add, path: /spec/template/spec/containers/0/env/-, value: {name: ESCAPEMENT_COMMANDS_FALLBACK, value: /data/commands.conf}}
      - {op: add, path: /spec/template/spec/volumes/-, value: {name: jobs, configMap: {name: jobs}}}
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: worker}
      spec:
        template:
          spec:
            terminationGracePeriodSeconds: 3615
            containers:
              - name: service
                env: [{name: DRAIN_TIMEOUT, value: 1h}] # set both above your longest job
            volumes: [{name: jobs, configMap: {name: jobs}}] # or worker-jobs
