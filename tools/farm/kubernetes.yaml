# Runs a farm as an Indexed Job. Each pod is one shard with its own database on a shared volume, which
# must support file locks (see docs/farm.md). A pod that is lost is restarted and resumes its shard.
# Adapt the image, the claim, the flags, and the number of shards in its three places.
#
#   kubectl apply -f tools/farm/kubernetes.yaml
#   kubectl wait --for=condition=complete --timeout=2h job/octo-farm
#   octo-farm merge farm.db shard-*.db        # in the directory of the volume
#   octo-farm report --require-complete farm.db
apiVersion: batch/v1
kind: Job
metadata:
  name: octo-farm
spec:
  completionMode: Indexed
  completions: 16
  parallelism: 16
  backoffLimit: 16
  template:
    spec:
      restartPolicy: OnFailure
      containers:
        - name: shard
          image: registry.example/octo:0.9.0
          workingDir: /results
          env:
            - name: SHARDS
              value: "16"
          command:
            - /bin/sh
            - -c
            - |
              index=$((JOB_COMPLETION_INDEX + 1)) # shards start at 1
              status=0
              # The number of workers follows the CPU limit below.
              octo-farm --scenario all --seeds 1..10000 \
                --shard "$index/$SHARDS" --db "shard-$index.db" || status=$?
              # Failed runs (1, 4) are results: they are in the database, and a retry would find
              # the same. Only a farm that did not finish is retried.
              case $status in 0 | 1 | 4) exit 0 ;; esac
              exit "$status"
          resources:
            requests: {cpu: "2", memory: 2Gi}
            limits: {cpu: "2", memory: 4Gi}
          volumeMounts:
            - name: results
              mountPath: /results
      volumes:
        - name: results
          persistentVolumeClaim:
            claimName: octo-farm-results   # ReadWriteMany
