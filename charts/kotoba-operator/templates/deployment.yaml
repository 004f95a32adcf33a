apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "kotoba-operator.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "kotoba-operator.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicaCount }}
  selector:
    matchLabels: {{- include "kotoba-operator.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "kotoba-operator.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "kotoba-operator.serviceAccount" . }}
      automountServiceAccountToken: true
      enableServiceLinks: false
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      terminationGracePeriodSeconds: 15
      securityContext: {{- include "kotoba-operator.podSecurity" . | nindent 8 }}
      containers:
        - name: operator
          image: {{ include "kotoba-operator.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [run]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            {{- include "kotoba-operator.environment" . | nindent 12 }}
            - name: KOTOBA_CLUSTER_IMAGE
              value: {{ .Values.clusterImage | default (printf "kotoba:%s" .Chart.AppVersion) | quote }}
            - name: KOTOBA_LOG
              value: {{ .Values.log.filter | quote }}
            - name: KOTOBA_LOG_FORMAT
              value: {{ .Values.log.format | quote }}
            {{- if include "kotoba-operator.assignedUsers" . }}
            - name: KOTOBA_ASSIGNED_USERS
              value: "true"
            {{- end }}
            {{- if not .Values.rbac.clusterWide }}
            - name: KOTOBA_WITHOUT_NODES
              value: "true"
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: http
              containerPort: 8080
          livenessProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 10
            failureThreshold: 3
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
          {{- with .Values.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext: {{- toYaml .Values.securityContext | nindent 12 }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.dnsConfig }}
      dnsConfig: {{- toYaml . | nindent 8 }}
      {{- end }}
      affinity:
        {{- if .Values.affinity }}
        {{- toYaml .Values.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "kotoba-operator.selector" . | nindent 20 }}
        {{- end }}
