# An MVCC store of three members, whose ports require certificates. It needs the secret plumbd-tls.
# docs/operating/kubernetes.md explains how to make that, and how to use and change this file.
apiVersion: v1
kind: Service
metadata:
  name: plumbd-peers
spec:
  clusterIP: None
  # A member is ready only with a majority, so the members must find each other before that.
  publishNotReadyAddresses: true
  selector: {app: plumbd}
  ports:
    - {name: peers, port: 2380}
---
apiVersion: v1
kind: Service
metadata:
  name: plumbd
spec:
  selector: {app: plumbd}
  ports:
    - {name: clients, port: 2379}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: plumbd
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: plumbd}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: plumbd
spec:
  podSelector:
    matchLabels: {app: plumbd}
  ingress:
    - from:
        - podSelector:
            matchLabels: {app: plumbd}
    - from:
        - podSelector:
            matchLabels: {plumbd-client: "true"}
      ports:
        - port: clients
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: plumbd
spec:
  serviceName: plumbd-peers
  replicas: 3
  # The first pod cannot become ready before the others run.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: plumbd}
  template:
    metadata:
      labels: {app: plumbd}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: plumbd}
      volumes:
        - {name: tls, secret: {secretName: plumbd-tls}}
      containers:
        - name: plumbd
          image: plumbd:0.7.0  # built from packaging/Containerfile
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - {name: HOST, value: 0.0.0.0}
            - {name: PLUMBLINE_DATA, value: /data/node}
            - {name: PLUMBLINE_CERT_FILE, value: /etc/plumbd/tls/server.pem}
            - {name: PLUMBLINE_KEY_FILE, value: /etc/plumbd/tls/server.key}
            - {name: PLUMBLINE_TRUSTED_CA_FILE, value: /etc/plumbd/tls/ca.pem}
            - {name: PLUMBLINE_PEER_CERT_FILE, value: /etc/plumbd/tls/peer.pem}
            - {name: PLUMBLINE_PEER_KEY_FILE, value: /etc/plumbd/tls/peer.key}
            - {name: PLUMBLINE_PEER_TRUSTED_CA_FILE, value: /etc/plumbd/tls/peer-ca.pem}
            - {name: PLUMBCTL_SERVERS, value: "127.0.0.1:2379"}
            - {name: PLUMBCTL_CACERT, value: /etc/plumbd/tls/ca.pem}
            - {name: PLUMBCTL_CERT, value: /etc/plumbd/tls/pod.pem}
            - {name: PLUMBCTL_KEY, value: /etc/plumbd/tls/pod.key}
          # No pod creates a cluster. One on an empty volume joins, rebuilds, or waits for this:
          #   kubectl exec plumbd-0 -- plumbd init --store=mvcc --no-bootstrap
          command:
            - sh
            - -ec
            - |
              node=`expr "${POD##*-}" + 1`
              peers=plumbd-peers.$NAMESPACE.svc:2380
              members=1=plumbd-0.$peers,2=plumbd-1.$peers,3=plumbd-2.$peers
              [ "$node" -le 3 ] || members=$members,$node=$POD.$peers
              exec plumbd replica --store=mvcc --no-bootstrap --node="$node" --peer="$members" \
                --listen="$HOST:2379" --listen-peers="$HOST:2380" --memory-mib-max=512
          ports:
            - {name: clients, containerPort: 2379}
            - {name: peers, containerPort: 2380}
          # A kubelet has no client certificate, so its own requests would fail the handshake.
          startupProbe:
            exec: {command: [plumbctl, probe, /livez]}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 120
          livenessProbe:
            exec: {command: [plumbctl, probe, /livez]}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            # A store at its quota must stay in reach of the clients that free space.
            exec: {command: [plumbctl, probe, "/readyz?exclude=quota"]}
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tls, mountPath: /etc/plumbd/tls, readOnly: true}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
