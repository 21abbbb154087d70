# Five independent masters for libredlock in the current namespace, each with its own volume.
#
#   kubectl create secret generic redlock --from-literal=password="$(openssl rand -hex 24)"
#   kubectl apply -f nodes.yaml
#
# The password becomes part of URLs, so it uses only letters and digits, which need no
# percent-encoding. job.yaml shows a job that runs under a lock on these servers.
#
# New servers do not vote for about 61 seconds after they start, because they look the same as old
# servers that have lost their leases. To skip this delay, run "redlock admit" once before the first
# job, in a pod like the one in job.yaml. Never make that command part of a server's startup.
#
# Avoid the following, because each of them can give a lock two holders:
#
#   - Running "kubectl delete pod --force" for a machine that does not respond. The old server may
#     still be running there and serving some clients, while its replacement serves the others.
#     Power off the machine first.
#   - Starting a server from a snapshot or a copy of a volume. Such a server has lost recent leases,
#     but votes as if it had not. An empty volume is safe.
#   - Pointing these names at another set of servers that is already running, as in a blue-green
#     deployment. Replace the pods one at a time instead, as a rolling update does.
#   - Changing the number of replicas while clients are running. All clients must use the same list
#     of servers.

# This service gives each pod a DNS name, from redlock-0.redlock to redlock-4.redlock. Do not list
# the name of the service itself as a server, because it can resolve to any of the pods.
apiVersion: v1
kind: Service
metadata:
  name: redlock
  labels: {app: redlock}
spec:
  clusterIP: None
  # Clients determine for themselves which servers can vote.
  publishNotReadyAddresses: true
  selector: {app: redlock}
  ports:
    - {name: redis, port: 6379}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redlock
  labels: {app: redlock}
spec:
  serviceName: redlock
  replicas: 5
  # The servers are independent, so they do not need to start in order.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: redlock}
  template:
    metadata:
      labels: {app: redlock}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          # Two servers on one machine would fail together, so this rule requires five machines.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: redlock}
      topologySpreadConstraints:
        # Also spread the servers across zones as evenly as possible.
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: redlock}
      containers:
        - name: redis
          # You can also use valkey/valkey:8, which provides redis-server and redis-cli as well.
          image: redis:8
          command: [redis-server]
          args:
            - --dir
            - /data
            # Write every change to disk before replying, so that a server can vote immediately
            # after a restart.
            - --appendonly
            - "yes"
            - --appendfsync
            - always
            - --save
            - ""
            # When memory is full, refuse new locks. Any other policy could evict locks that are
            # held.
            - --maxmemory
            - 128mb
            - --maxmemory-policy
            - noeviction
            # The server overwrites its command line after reading it, which hides the password.
            - --requirepass
            - $(REDISCLI_AUTH)
          env:
            - name: REDISCLI_AUTH
              valueFrom:
                secretKeyRef: {name: redlock, key: password}
          ports:
            - {name: redis, containerPort: 6379}
          # There is no livenessProbe, because clients tolerate a slow server and a restart would
          # not help.
          readinessProbe:
            exec:
              command: [sh, -c, 'test "$(redis-cli ping)" = PONG']
            # A pod must not become ready until its server can vote, because rolling updates and
            # "kubectl drain" then proceed to stop the next one. A server that restarts without its
            # data does not vote until every lease that it may have lost has expired, which takes 61
            # seconds with the default --max-ttl of 60 seconds. With a shorter delay and no volumes,
            # three of the five servers would soon be unable to vote, and no client could acquire a
            # lock. A minReadySeconds above 61 is no substitute, because "kubectl drain" ignores it.
            # With the volumes below, a server votes immediately unless it has lost its volume.
            initialDelaySeconds: 75
            periodSeconds: 10
            timeoutSeconds: 5
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
---
# Drain machines one after another, so that at most one server is unavailable at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: redlock
  labels: {app: redlock}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: redlock}
---
# Only pods with this label can connect to the servers, and the servers cannot open connections
# themselves. This requires a network plugin that enforces policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: redlock
  labels: {app: redlock}
spec:
  podSelector:
    matchLabels: {app: redlock}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {redlock-client: "yes"}
      ports:
        - {port: 6379}
