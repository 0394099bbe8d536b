# Pods reach the test's own servers under the name "test".
apiVersion: v1
kind: Service
metadata: {name: test}
spec: {clusterIP: None}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: test, labels: {kubernetes.io/service-name: test}}
addressType: IPv4
endpoints: [{addresses: [10.200.0.1]}]
ports: [{name: store, port: 9000}]
