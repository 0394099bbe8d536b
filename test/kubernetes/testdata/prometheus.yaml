# The targets and labels that the chart's ServiceMonitor asks for.
scrape_configs:
  - job_name: fletch
    scrape_interval: 1s
    kubernetes_sd_configs: [{role: endpoints, kubeconfig_file: /var/lib/node/kubeconfig}]
    relabel_configs:
      - {source_labels: [__meta_kubernetes_endpoint_port_name], regex: metrics, action: keep}
      - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
