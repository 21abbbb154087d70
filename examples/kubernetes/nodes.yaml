# Five independent masters for libredlock, each with a volume of its own, in the current namespace.
#
#   kubectl create secret generic redlock --from-literal=password="$(openssl rand -hex 24)"
#   kubectl apply -f nodes.yaml
#
# The password goes into URLs: letters and digits need no percent-encoding there. job.yaml is a job
# that runs under a lock of these servers.
#
# New servers do not vote for about 61 s after they have started: they could be old ones that have
# lost their leases. Where that is too long, run "redlock admit" once, before the first
# job, in a pod like that of job.yaml. Never make it part of what starts a server.
#
# What would give one lock two holders:
#   - "kubectl delete pod --force" for a machine that does not answer. The old server may still run
#     there, with some of the clients, and a new one beside it with the others. Switch the machine
#     off first.
#   - A server whose volume is a snapshot or a copy. It has forgotten leases, and votes as if it had
#     not. An empty volume does no harm.
#   - Pointing these names at another set of servers that is already running, as in a blue-green
#     deployment. Replace the pods one at a time instead, as a rolling update does.
#   - Another number of replicas while clients are at work. All clients need the same list.

# This service gives each pod a name: redlock-0.redlock to redlock-4.redlock. The name of the
# service itself leads to any pod, so do not list it as a server.
apiVersion: v1
kind: Service
metadata:
  name: redlock
  labels: {app: redlock}
spec:
  clusterIP: None
  # Clients find out by themselves which servers can vote.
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
  # The servers do not know each other, so none has to wait for the one before it.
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
          # Two servers on one machine fail together, and count twice. This needs five machines.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: redlock}
      topologySpreadConstraints:
        # And as few as can be in one zone.
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: redlock}
      containers:
        - name: redis
          # Or valkey/valkey:8, which has its server and client under these names, too.
          image: redis:8
          command: [redis-server]
          args:
            - --dir
            - /data
            # Each change is on disk before its answer leaves, so a server that restarts votes at
            # once.
            - --appendonly
            - "yes"
            - --appendfsync
            - always
            - --save
            - ""
            # A full server refuses new locks; any other policy would delete locks that are held.
            - --maxmemory
            - 128mb
            - --maxmemory-policy
            - noeviction
            # The server overwrites its command line once it has read it.
            - --requirepass
            - $(REDISCLI_AUTH)
          env:
            - name: REDISCLI_AUTH
              valueFrom:
                secretKeyRef: {name: redlock, key: password}
          ports:
            - {name: redis, containerPort: 6379}
          # No livenessProbe: clients do without a slow server, and a restart would not help.
          readinessProbe:
            exec:
              command: [sh, -c, 'test "$(redis-cli ping)" = PONG']
            # Ready has to mean that the server votes, since updates and "kubectl drain" then stop
            # the next one. A server that comes back without its data does not vote until all leases
            # that it may have forgotten are over: 61 s, for the longest TTL of 60 s (--max-ttl).
            # With a shorter time here and no volumes, three of five would soon be unable to vote,
            # and no client would get a lock. minReadySeconds would have to be longer than that,
            # too, but "kubectl drain" does not look at it. With the volumes below a server votes at
            # once, unless it has lost its volume.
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
# Machines are drained one after another: at most one server is away at a time.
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
# Only pods with this label reach the servers, and the servers reach nothing. This needs a network
# plugin that carries out policies.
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
