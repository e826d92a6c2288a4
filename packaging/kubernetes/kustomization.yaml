# For `kubectl apply -k`. docs/operating/kubernetes.md explains how to use it.
resources: [plumbd.yaml]
