image:
  # Where you have pushed the image plimsoll. There is no default, because none is published.
  repository: ""
  # By default the chart's version.
  tag: ""
imagePullSecrets: []

# A Secret with the keys users, tls.crt and tls.key. The certificate must be valid for the service's name, and for
# *.NAME-pods.NAMESPACE.svc.CLUSTER_DOMAIN.
secret: ""
# Takes tls.crt and tls.key from another Secret, such as that of cert-manager.
tlsSecret: ""
# Run without that Secret. Everybody in the cluster may then do everything.
insecure: false

pair:
  # With an object store, such as s3://bucket/prefix, two brokers run as a pair.
  store: ""
  # A Secret with the store's variables, such as AWS_ACCESS_KEY_ID.
  credentials: ""
  # HAProxy leads the service to the primary.
  proxyImage: docker.io/library/haproxy:3.5
  proxyResources: {}

# Further settings of `plimsoll serve`, such as retain-age: 7d.
settings: {}

# Kubernetes lets no upgrade change these.
volume:
  size: 10Gi
  # By default the cluster's.
  storageClass: ""

# Add the web page and the HTTP API to the service, and let clients reach them. With a secret they use HTTPS.
exposeHttp: false

# Whom the NetworkPolicy lets in. Each is a list of its peers, such as - podSelector: { matchLabels: { app: shop } }
allowFrom:
  # Port 7717, and with exposeHttp 7718. Empty: everybody.
  clients: []
  # Port 7718, for Prometheus. Empty: nobody.
  monitoring: []

# The broker takes half of a memory limit as its --memory.
resources: {}
serviceAccountName: ""
podAnnotations: {}
podLabels: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
clusterDomain: cluster.local
