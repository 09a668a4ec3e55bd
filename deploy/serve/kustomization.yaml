# Makes ../kubernetes run "escapement serve". See docs/deployment.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: escapement
resources: [../kubernetes]
configMapGenerator:
  - name: jobs
    files: [jobs/commands.conf, jobs/schedules.yaml]
    options: {disableNameSuffixHash: true} # an edit is reloaded, and restarts no pod
patches:
  - target: {kind: StatefulSet|Deployment}
    patch: |
      - {op: add, path: /spec/template/spec/containers/0/command, value: [escapement, serve, --commands=/jobs/commands.conf]}
      - {op: add, path: /spec/template/spec/containers/0/volumeMounts/-, value: {name: jobs, mountPath: /jobs, readOnly: true}}
      - {op: add, path: /spec/template/spec/volumes/-, value: {name: jobs, configMap: {name: jobs}}}
  - target: {kind: StatefulSet}
    patch: |
      - {op: add, path: /spec/template/spec/containers/0/args, value: [--schedules=/jobs/schedules.yaml]}
