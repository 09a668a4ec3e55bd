---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: dump, namespace: shop}
spec:
  schedule: "30 1 */1 * 1"
  timeZone: Europe/Berlin
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 300
  successfulJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 3600
      template:
        spec:
          nodeSelector: {disk: ssd}
          securityContext: {runAsUser: 1000, runAsGroup: 2000, fsGroup: 2000}
          containers:
            - name: dump
              image: postgres:17
              command: [sh, -c]
              args: ["pg_dump $(DB) > /out/$(date +%F)-$${suffix}"]
              env:
                - {name: DB, value: shop}
                - name: PGPASSWORD
                  valueFrom:
                    secretKeyRef: {name: shop-db, key: password}
              resources:
                limits: {cpu: 700m, memory: 1.5Gi, example.com/gpu: 1}
              volumeMounts:
                - {name: out, mountPath: /out, subPath: shop}
                - {name: scratch, mountPath: /tmp}
          volumes:
            - {name: out, hostPath: {path: /srv/dumps}}
            - {name: scratch, emptyDir: {}}
---
kind: List
items:
  - kind: CronJob
    metadata: {name: sync}
    spec:
      schedule: "@hourly"
      jobTemplate:
        spec:
          parallelism: 2
          template:
            spec:
              hostPID: true
              serviceAccountName: admin
              initContainers: [{name: prepare, image: busybox}]
              containers:
                - name: sync
                  image: sync:1
                  args: [--all]
                  envFrom: [{configMapRef: {name: settings}}]
                  volumeMounts: [{name: data, mountPath: /data}]
              volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
  - {kind: CronJob, metadata: {name: patch}, spec: {schedule: "@daily"}}
  - {kind: CronJob, metadata: {name: typo}, spec: {startingDeadlineSeconds: soon}}
---
