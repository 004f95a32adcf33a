{{- /* For clusters with Prometheus' operator and a Grafana that collects dashboards; each is made only where it is asked for. */ -}}
{{- $name := include "kotoba-operator.fullname" . }}
{{- define "kotoba-operator.monitoringLabels" -}}
{{ include "kotoba-operator.labels" . }}
{{- with .Values.monitoring.labels }}
{{ toYaml . }}
{{- end }}
{{- end }}
{{- if .Values.monitoring.podMonitor.enabled }}
---
# All members of all clusters. `cluster` is the label by which rules and dashboard tell them apart.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}-members
  namespace: {{ .Release.Namespace }}
  labels: {{- include "kotoba-operator.monitoringLabels" . | nindent 4 }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: kotoba
      app.kubernetes.io/component: database
  namespaceSelector:
    {{- with include "kotoba-operator.watched" . | fromJsonArray }}
    matchNames: {{- toYaml . | nindent 6 }}
    {{- else }}
    any: true
    {{- end }}
  podMetricsEndpoints:
    - port: http
      path: /metrics
      interval: {{ .Values.monitoring.podMonitor.interval }}
      relabelings:
        # A pod has one of these labels: the first on a voting member, the second on a read replica.
        - sourceLabels: [__meta_kubernetes_pod_label_kotoba_dev_cluster, __meta_kubernetes_pod_label_kotoba_dev_read_replica_of]
          separator: ""
          targetLabel: cluster
{{- end }}
{{- if .Values.monitoring.serviceMonitor.enabled }}
{{- if not .Values.metrics.service.enabled }}{{ fail "monitoring.serviceMonitor needs metrics.service.enabled" }}{{ end }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "kotoba-operator.monitoringLabels" . | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "kotoba-operator.selector" . | nindent 6 }}
  endpoints:
    - port: http
      path: /metrics
      interval: {{ .Values.monitoring.serviceMonitor.interval }}
      # In the metrics of a cluster, `namespace` is that of the cluster.
      honorLabels: true
{{- end }}
{{- if .Values.monitoring.rules.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "kotoba-operator.monitoringLabels" . | nindent 4 }}
spec:
  groups:
    {{- range $file := list "rules.yaml" "operator-rules.yaml" }}
    {{- ($.Files.Get (printf "monitoring/%s" $file) | fromYaml).groups | toYaml | nindent 4 }}
    {{- end }}
{{- end }}
{{- if .Values.monitoring.dashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "kotoba-operator.labels" . | nindent 4 }}
    {{- toYaml .Values.monitoring.dashboard.labels | nindent 4 }}
  {{- with .Values.monitoring.dashboard.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  kotobadb.json: |
    {{- .Files.Get "monitoring/dashboard.json" | nindent 4 }}
{{- end }}
