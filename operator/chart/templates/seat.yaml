{{- if include "synod.isSeat" . }}
{{- $seat := .Values.seat }}
{{- $name := printf "%s-seat" .Release.Name }}
{{- $all := list . "seat" }}
{{- if lookup "apps/v1" "Deployment" .Release.Namespace (printf "%s-operator" .Release.Name) }}
{{- fail (printf "the release %s runs an operator, which seat.create would remove: install the seat under another name" .Release.Name) }}
{{- end }}
{{- if not (or $seat.virtual $seat.runtimeClassName) }}
{{- fail "set seat.runtimeClassName for a confidential pod, or seat.virtual if this cluster's administrators may read all data" }}
{{- end }}
{{- if and $seat.start (not $seat.partyFiles) }}
{{- fail "seat.start needs the party files of all founders in seat.partyFiles" }}
{{- end }}
{{- if not (or $seat.partyFiles $seat.urls) }}
{{- fail "set seat.partyFiles, or the address of another node in seat.urls" }}
{{- end }}
{{- $address := required "set seat.address to the HOST:PORT at which the other parties reach your node" $seat.address }}
{{- $clients := regexFind "[0-9]+$" $address | atoi }}
{{- $nodes := regexFind "[0-9]+$" $seat.nodeAddress | atoi | default (add1 $clients) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "synod.labels" $all | nindent 4 }}
data:
  node.json: {{ toPrettyJson $seat.config | quote }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "synod.labels" $all | nindent 4 }}
  {{- with $seat.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $seat.service.type }}
  # A node becomes ready only after the others have reached it.
  publishNotReadyAddresses: true
  selector: {{- include "synod.selector" $all | nindent 4 }}
  ports:
    {{- range $port, $number := dict "clients" $clients "nodes" $nodes }}
    - {name: {{ $port }}, port: {{ $number }}, targetPort: {{ $port }}{{ if eq $seat.service.type "NodePort" }}, nodePort: {{ $number }}{{ end }}}
    {{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "synod.labels" $all | nindent 4 }}
spec:
  replicas: 1 # a seat has one node
  serviceName: {{ $name }}
  # With OrderedReady, a pod that is not ready would never get the values that mend it.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "synod.selector" $all | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "synod.selector" $all | nindent 8 }}
        {{- with $seat.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        checksum/config: {{ toJson $seat.config | sha256sum }}
        {{- with include "synod.proxyChecksum" . }}{{ nindent 8 . }}{{ end }}
        {{- with $seat.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The seat gives its node 30 seconds to finish requests and hand over.
      terminationGracePeriodSeconds: 60
      {{- with $seat.runtimeClassName }}
      runtimeClassName: {{ . }}
      {{- end }}
      {{- with include "synod.pullSecrets" . | trim }}{{ . | nindent 6 }}{{ end }}
      securityContext:
        {{- include "synod.podSecurity" . | nindent 8 }}
        {{- if lt (min $clients $nodes) 1024 }}
        sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "0"}]
        {{- end }}
      {{- with include "synod.placement" $seat | trim }}{{ . | nindent 6 }}{{ end }}
      containers:
        - name: seat
          image: {{ include "synod.image" (list . .Values.images.seat) }}
          imagePullPolicy: {{ .Values.images.pullPolicy }}
          workingDir: /etc/synod/seat
          args:
            - seat
            - run
            - {{ required "set seat.as to the name of the host's key, as in bob_host" $seat.as | printf "--as=%s" | quote }}
            - --policy=trust.json
            - --dir=/var/lib/synod/seat
            - --config=/etc/synod/config/node.json
            - --log-level={{ $seat.logLevel }}
            - {{ printf "--address=%s" $address | quote }}
            {{- with $seat.nodeAddress }}
            - {{ printf "--node-address=%s" . | quote }}
            {{- end }}
            {{- range $seat.urls }}
            - {{ printf "--url=%s" . | quote }}
            {{- end }}
            {{- if $seat.virtual }}
            - --virtual
            {{- end }}
            {{- if $seat.start }}
            - --start
            {{- end }}
            {{- range concat $seat.extraArgs $seat.partyFiles }}
            - {{ quote . }}
            {{- end }}
          {{- if or .Values.proxy.https .Values.proxy.http }}
          {{- include "synod.proxy" . | nindent 10 }}
          {{- end }}
          ports:
            - {name: clients, containerPort: {{ $clients }}}
            - {name: nodes, containerPort: {{ $nodes }}}
          # No probe restarts the pod. The seat replaces its node itself, and a restart without a quorum would
          # end a node that could still return.
          readinessProbe:
            httpGet: {path: /node/ready/gov, port: clients, scheme: HTTPS}
            periodSeconds: 2
          securityContext:
            {{- include "synod.containerSecurity" . | nindent 12 }}
            {{- if not $seat.virtual }}
            # The device for evidence belongs to root.
            runAsUser: 0
            runAsNonRoot: false
            {{- end }}
          resources: {{- toYaml $seat.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/synod}
            - {name: files, mountPath: /etc/synod/seat, readOnly: true}
            - {name: config, mountPath: /etc/synod/config, readOnly: true}
            {{- if not $seat.virtual }}
            - {name: sev-guest, mountPath: /dev/sev-guest}
            {{- end }}
      volumes:
        - name: files
          secret: {secretName: {{ $seat.secret | default $name | quote }}, defaultMode: 0400}
        - name: config
          configMap: {name: {{ $name }}}
        {{- if not $seat.virtual }}
        # Runtimes such as Kata mount the device of the virtual machine, not that of the host.
        - name: sev-guest
          hostPath: {path: /dev/sev-guest}
        {{- end }}
  # Kubernetes keeps the claim when the chart is removed, and refuses each change of this template.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $seat.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ $seat.storage.size }}}
{{- end }}
