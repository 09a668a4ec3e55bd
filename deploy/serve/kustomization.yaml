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
      - {op: add, path: /spec/template/spec/containers/0/env/-, value: {name: ESCAPEMENT_COMMANDS_FALLBACK, value: /data/commands.conf}}
  # A worker's last valid commands outlast its container, but not its pod. A new pod stays
  # unready while the file is invalid, so a rollout keeps the old workers.
  - target: {kind: Deployment}
    patch: |
      - {op: add, path: /spec/template/spec/containers/0/env/-, value: {name: ESCAPEMENT_COMMANDS_FALLBACK, value: /commands-fallback/commands.conf}}
      - {op: add, path: /spec/template/spec/containers/0/volumeMounts/-, value: {name: commands-fallback, mountPath: /commands-fallback}}
      - {op: add, path: /spec/template/spec/volumes/-, value: {name: commands-fallback, emptyDir: {}}}
