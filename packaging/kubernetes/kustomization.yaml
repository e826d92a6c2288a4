# plumbd.yaml with TLS on both ports. docs/operating/kubernetes.md explains how to use it.
resources: [plumbd.yaml]
patches:
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata:
        name: plumbd
      spec:
        template:
          spec:
            volumes:
              - {name: tls, secret: {secretName: plumbd-tls}}
            containers:
              - name: plumbd
                volumeMounts:
                  - {name: tls, mountPath: /etc/plumbd/tls, readOnly: true}
                env:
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
                # A kubelet has no client certificate, so its own requests fail the handshake.
                startupProbe:
                  httpGet: null
                  exec: {command: [plumbctl, probe, /livez]}
                livenessProbe:
                  httpGet: null
                  exec: {command: [plumbctl, probe, /livez]}
                readinessProbe:
                  httpGet: null
                  exec: {command: [plumbctl, probe, "/readyz?exclude=quota"]}
