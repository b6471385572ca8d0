{{/* Labels of every object. Arguments: the root, and the component. */}}
{{- define "synod.labels" -}}
{{ include "synod.selector" . }}
app.kubernetes.io/version: {{ (index . 0).Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ (index . 0).Release.Service }}
helm.sh/chart: {{ printf "%s-%s" (index . 0).Chart.Name (index . 0).Chart.Version | replace "+" "_" }}
{{- end }}

{{/* Labels that select the pods of a component. They never change. */}}
{{- define "synod.selector" -}}
app.kubernetes.io/name: {{ (index . 0).Chart.Name }}
app.kubernetes.io/instance: {{ (index . 0).Release.Name }}
app.kubernetes.io/component: {{ index . 1 }}
{{- end }}

{{/* Annotations of an object that Helm, Argo CD and Flux keep when the chart is removed. */}}
{{- define "synod.kept" -}}
helm.sh/resource-policy: keep
argocd.argoproj.io/sync-options: Prune=false,Delete=false
kustomize.toolkit.fluxcd.io/prune: disabled
{{- end }}

{{/* The name of an image. Arguments: the root, and the values of the image. */}}
{{- define "synod.image" -}}
{{- $root := index . 0 }}{{ $image := index . 1 -}}
{{ $root.Values.images.registry }}/{{ $image.name }}{{ with $image.digest }}@{{ . }}{{ else }}:{{ $image.tag | default $root.Chart.AppVersion }}{{ end }}
{{- end }}

{{- define "synod.release" -}}
{{ .Values.release.name | default .Chart.AppVersion }}
{{- end }}

{{/*
The host data of synod-ledger, or nothing if the release runs no ledgers.
A release for AMD SEV-SNP must not get code for virtual ledgers by default.
*/}}
{{- define "synod.ledgerHostData" -}}
{{- if or (not .Values.release.allow) (dig "ledger" "allow" "" .Values.release) -}}
{{ dig "ledger" "hostData" .Values.release.architecture "" .Values.release }}
{{- end }}
{{- end }}

{{/* What a pod needs in a namespace with the policy "restricted". */}}
{{- define "synod.podSecurity" -}}
runAsNonRoot: true
{{- if not .Values.openShift }}
runAsUser: 65532
runAsGroup: 65532
fsGroup: 65532
{{- end }}
fsGroupChangePolicy: OnRootMismatch
seccompProfile: {type: RuntimeDefault}
{{- end }}
{{- define "synod.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
{{- end }}

{{/* The parts of a pod that users choose. */}}
{{- define "synod.placement" -}}
{{- with .nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- with .affinity }}
affinity: {{ toJson . }}
{{- end }}
{{- with .priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- end }}

{{- define "synod.pullSecrets" -}}
{{- with .Values.images.pullSecrets }}
imagePullSecrets:
{{- range . }}
  - name: {{ . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "synod.domain" -}}
{{ .Values.clusterDomain | default "cluster.local" }}
{{- end }}

{{/* Not empty if a proxy's URL has a password. The URLs are then in a Secret, because more people may read pods. */}}
{{- define "synod.hasProxyPassword" -}}
{{ if print (.Values.proxy).https (.Values.proxy).http | contains "@" }}true{{ end }}
{{- end }}

{{- define "synod.proxy" -}}
env:
  {{- range $name, $url := dict "HTTPS_PROXY" .Values.proxy.https "HTTP_PROXY" .Values.proxy.http }}
  {{- if include "synod.hasProxyPassword" $ }}
  - {name: {{ $name }}, valueFrom: {secretKeyRef: {name: {{ $.Release.Name }}-proxy-urls, key: {{ $name }}}}}
  {{- else }}
  - {name: {{ $name }}, value: {{ toJson $url }}}
  {{- end }}
  {{- end }}
  - {name: NO_PROXY, value: {{ join "," .Values.proxy.except | printf "$(KUBERNETES_SERVICE_HOST),.svc,.%s,%s" (include "synod.domain" .) | toJson }}}
{{- end }}

{{/* An annotation that restarts a pod after a change of that Secret. A whole digest would confirm a guessed password. */}}
{{- define "synod.proxyChecksum" -}}
{{- if include "synod.hasProxyPassword" . -}}
checksum/proxy: {{ toJson .Values.proxy | sha256sum | trunc 4 | quote }}
{{- end }}
{{- end }}

{{/*
Refuses the defaults of another chart. With --reuse-values, Helm ignores this chart's values.yaml.
The new Release would then have the hash of the old binary, and a Release never changes.
*/}}
{{- define "synod.checkDefaults" -}}
{{- if ne (toString .Values.valuesID) (index .Chart.Annotations "managed.synod/values-id") }}
{{- fail "the values have the defaults of another chart, such as the hash of its binaries: use --reset-then-reuse-values instead of --reuse-values. If you have copied values.yaml, keep only the lines that you have changed" }}
{{- end }}
{{- end }}

{{/*
Refuses another hash for the Release that has this chart's version as its name. A copy of the values.yaml of 0.6.0
has the old hashes, and no valuesID that would give it away.
*/}}
{{- define "synod.checkHostData" -}}
{{- $given := dict "node" (index .Values.release.hostData .Values.release.architecture) "ledger" (include "synod.ledgerHostData" .) }}
{{- range $binary, $digest := $given }}
{{- $own := index $.Chart.Annotations (printf "managed.synod/%s-digests" $binary) }}
{{- if and $digest $own (not $.Values.release.name) (not (contains $digest $own)) }}
{{- fail (printf "a hostData in the values is not the hash of this chart's synod-%s. If you have copied values.yaml, keep only the lines that you have changed. For a binary of your own, also set release.name" $binary) }}
{{- end }}
{{- end }}
{{- end }}

{{/*
Not empty if the release is a seat, which has no part of the operator.
Templates ask this first, so old defaults are refused before a template fails at a value that they lack.
*/}}
{{- define "synod.isSeat" -}}
{{- include "synod.checkDefaults" . }}
{{- if (.Values.seat).create }}true{{ end }}
{{- end }}
