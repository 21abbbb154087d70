# A job that runs under a lock on the servers from nodes.yaml. Of all the jobs that use this lock
# name, in this cluster or elsewhere, only one runs at a time.
apiVersion: batch/v1
kind: Job
metadata:
  name: nightly
spec:
  backoffLimit: 2
  template:
    metadata:
      # The servers' NetworkPolicy requires this label.
      labels: {redlock-client: "yes"}
    spec:
      restartPolicy: Never
      # When the pod is terminated, the command receives SIGTERM and has this long to exit. The lock
      # is released afterwards.
      terminationGracePeriodSeconds: 30
      containers:
        - name: nightly
          # Your own image, which must contain redlock and the command to run.
          image: registry.example/nightly:1
          command: [redlock]
          args:
            - run
            # If another owner holds the lock for longer than this many seconds, redlock exits with
            # status 75 and Kubernetes retries the job.
            - --wait
            - "600"
            - nightly
            - --
            - /usr/local/bin/backup
          env:
            - name: REDLOCK_PASSWORD
              valueFrom:
                secretKeyRef: {name: redlock, key: password}
            # All clients must use the same list. If the servers are in another namespace, write
            # redlock-0.redlock.NAMESPACE, and so on.
            - name: REDLOCK_NODES
              value: >-
                redis://:$(REDLOCK_PASSWORD)@redlock-0.redlock,
                redis://:$(REDLOCK_PASSWORD)@redlock-1.redlock,
                redis://:$(REDLOCK_PASSWORD)@redlock-2.redlock,
                redis://:$(REDLOCK_PASSWORD)@redlock-3.redlock,
                redis://:$(REDLOCK_PASSWORD)@redlock-4.redlock
