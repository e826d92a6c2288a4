plumbline_messages(network_grpc messages)

# Each file that one of these imports must be listed too.
plumbline_descriptors(network_grpc_descriptors service_descriptors
  grpc/messages grpc/reflection_v1 grpc/reflection_v1alpha controller/kv partition/messages
  etcd/admin etcd/auth etcd/dkv etcd/election etcd/health etcd/lock etcd/messages etcd/retries
  etcd/downgrade etcd/rpc)
