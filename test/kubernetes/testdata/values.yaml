image: {repository: localhost/fletch, pullPolicy: Never}
master:
  resources: {requests: {cpu: 100m, memory: 128Mi}}
worker:
  leaveWithinSeconds: 15
  resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {memory: 1Gi}}
  envFrom: [{secretRef: {name: store}}]
  env: [{name: AWS_ENDPOINT_URL, value: "http://test:9000"}]
