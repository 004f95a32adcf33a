{{- /* `helm test`: the API server serves the CRD, and an operator works, as its account sees them. */ -}}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "kotoba-operator.fullname" . }}-test
  namespace: {{ .Release.Namespace }}
  labels:
    # Not the operator's name: its service, budget and policy must not take this pod for one.
    app.kubernetes.io/name: kotoba-operator-test
    app.kubernetes.io/instance: {{ .Release.Name }}
    app.kubernetes.io/part-of: kotoba
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    # It ends by itself within a minute and listens on no port.
    kube-score/ignore: pod-networkpolicy,pod-probes
spec:
  restartPolicy: Never
  serviceAccountName: {{ include "kotoba-operator.serviceAccount" . }}
  automountServiceAccountToken: true
  enableServiceLinks: false
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets: {{- toYaml . | nindent 4 }}
  {{- end }}
  securityContext: {{- include "kotoba-operator.podSecurity" . | nindent 4 }}
  containers:
    - name: check
      image: {{ include "kotoba-operator.image" . }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      args: [check]
      env: {{- include "kotoba-operator.environment" . | nindent 8 }}
      {{- with .Values.resources }}
      resources: {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext: {{- toYaml .Values.securityContext | nindent 8 }}
  {{- with .Values.nodeSelector }}
  nodeSelector: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.tolerations }}
  tolerations: {{- toYaml . | nindent 4 }}
  {{- end }}
