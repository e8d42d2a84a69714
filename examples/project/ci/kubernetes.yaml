# A night on Kubernetes: eight shards search for an hour, and a second job merges what they have saved, also if some
# have died. The list is findings/ on a shared volume, which must support file locks.
#
# EDIT: the image, which has Octo and the test; the claim (ReadWriteMany); the command; the number 8 in three places.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: octo-shards
spec:
  schedule: "0 2 * * *"
  startingDeadlineSeconds: 600
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      completionMode: Indexed
      completions: 8
      parallelism: 8
      backoffLimitPerIndex: 0
      activeDeadlineSeconds: 6000 # ends before the merge
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: shard
              image: registry.example/my-tests:latest
              workingDir: /results
              command:
                - sh
                - -c
                - |
                  index=$((JOB_COMPLETION_INDEX + 1))
                  octo-sim /tests/octo.yaml --baseline findings --findings "shard-$index" --shard "$index/8" --for 1h
                  case $? in 0 | 1 | 4) ;; *) exit 3 ;; esac # The merge judges the defects.
              resources:
                limits: {cpu: "2", memory: 4Gi}
              volumeMounts:
                - {name: results, mountPath: /results}
          volumes:
            - name: results
              persistentVolumeClaim: {claimName: octo-results}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: octo-merge
spec:
  schedule: "0 4 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: merge
              image: registry.example/my-tests:latest
              workingDir: /results
              command:
                - sh
                - -c
                - |
                  octo-sim --findings findings --merge shard-* --markdown night.md
                  status=$?
                  case $status in 0 | 1 | 4) rm -rf shard-* ;; esac # The next shards begin with the new list.
                  exit "$status"
              volumeMounts:
                - {name: results, mountPath: /results}
          volumes:
            - name: results
              persistentVolumeClaim: {claimName: octo-results}
