# A job that runs under a lock of the servers in nodes.yaml: of all jobs that are started under this
# name, here or elsewhere, one runs at a time.
apiVersion: batch/v1
kind: Job
metadata:
  name: nightly
spec:
  backoffLimit: 2
  template:
    metadata:
      # The NetworkPolicy of the servers requires this label.
      labels: {redlock-client: "yes"}
    spec:
      restartPolicy: Never
      # When the pod is to go, the command gets TERM and has this long to end. Then the lock is
      # released.
      terminationGracePeriodSeconds: 30
      containers:
        - name: nightly
          # An image of yours with the tool and the command in it.
          image: registry.example/nightly:1
          command: [redlock]
          args:
            - run
            # If another owner has the lock for longer than this: exit code 75, and the job is tried
            # again.
            - --wait
            - "600"
            - nightly
            - --
            - /usr/local/bin/backup
          env:
            - name: REDLOCK_PASSWORD
              valueFrom:
                secretKeyRef: {name: redlock, key: password}
            # All clients of these locks need the same list. In another namespace than the servers'
            # the names are longer: redlock-0.redlock.NAMESPACE, and so on.
            - name: REDLOCK_NODES
              value: >-
                redis://:$(REDLOCK_PASSWORD)@redlock-0.redlock,
                redis://:$(REDLOCK_PASSWORD)@redlock-1.redlock,
                redis://:$(REDLOCK_PASSWORD)@redlock-2.redlock,
                redis://:$(REDLOCK_PASSWORD)@redlock-3.redlock,
                redis://:$(REDLOCK_PASSWORD)@redlock-4.redlock
