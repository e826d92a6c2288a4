# Runs 100,000 seeds in 8 shards. The image is that of packaging/Containerfile, and the claim must be
# ReadWriteMany. Afterwards: plumbline merge /data/shard-* --out /data/all
apiVersion: batch/v1
kind: Job
metadata:
  name: plumbline
spec:
  completionMode: Indexed
  completions: 8
  parallelism: 8
  # A shard that the machine stopped starts again and continues. One with a verdict does not.
  backoffLimitPerIndex: 3
  podFailurePolicy:
    rules:
      - action: FailIndex
        onExitCodes: {operator: In, values: [1, 2, 4, 5, 6]}
  template:
    spec:
      restartPolicy: Never
      securityContext: {runAsNonRoot: true, fsGroup: 10001}
      containers:
        - name: seeds
          image: plumbd
          command: [sh, -c]
          args:
            - exec plumbline sim --seeds 100000 --shard auto --out "/data/shard-$JOB_COMPLETION_INDEX"
          env:
            - {name: PLUMBLINE_SHARDS, value: "8"}  # equals completions
          resources:
            limits: {cpu: "2", memory: 2Gi}
          volumeMounts:
            - {name: results, mountPath: /data}
      volumes:
        - name: results
          persistentVolumeClaim: {claimName: plumbline-results}
