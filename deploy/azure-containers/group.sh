# shellcheck shell=bash disable=SC2154 # up.sh and ../common.sh share variables with this file
# Applies the template, with or without a seat.
command='[]' # of the container; empty for the image's own

# write_parameters POLICY NAME ZONES GENERATION DIRECTORY... describes a container group for each directory nodeNUMBER.
write_parameters() {
  local node file nodes=()
  for node in "${@:5}"; do nodes+=("${node##*/node}"); done
  for node in "${@:5}"; do
    for file in "$node"/*; do
      jq -Rs --arg node "${node##*/}" --arg name "${file##*/}" '{($node): {($name): @base64}}' "$file"
    done
  done | jq -s --rawfile policy "$1" --arg name "$2" --arg zones "$3" --argjson generation "$4" --arg image "$IMAGE" --argjson command "$command" '
    {contentVersion: "1.0.0.0", parameters: ({
      name: $name, image: $image, policy: ($policy | @base64), nodes: $ARGS.positional, zones: ($zones | split(" ")),
      command: $command, generation: $generation, files: (reduce .[] as $f ({}; . * $f))
    } | map_values({value: .}))}' --jsonargs "${nodes[@]}" >"$work/parameters.json"
}

# deploy NAME ZONES GENERATION DIRECTORY...
deploy() {
  write_parameters "$work/policy.rego" "$@"
  az deployment group create --resource-group "$GROUP" --name "$1" --template-file "$here/template.json" --parameters "@$work/parameters.json" --output none
}

# write_security_policy publishes ARCHIVE as IMAGE, and writes policy.rego, whose digest is the nodes' host data.
write_security_policy() {
  local loaded
  # confcom reads an archive only if it has the template's name of the image. Otherwise it asks the registry.
  loaded=$(docker load --input "$ARCHIVE" | sed -n 's/^Loaded image: //p' | grep -v -e '-arm64$')
  [[ $command = '[]' || $loaded = */synod:* ]] || fail "$ARCHIVE has the image $loaded, but a seat needs synod too: use synod-VERSION-image.tar"
  docker tag "$loaded" "$IMAGE"
  docker push "$IMAGE"
  docker save --output "$work/image.tar" "$IMAGE"
  write_parameters /dev/null node "" 0
  # confcom knows no loops or functions. It gets one node, without the values that no policy covers.
  jq --argjson command "$command" 'del(.variables) | .resources |= map(select(.properties.containers)
    | del(.copy, .dependsOn, .zones, .properties.ipAddress, .properties.restartPolicy)
    | .name = "node" | .properties.confidentialComputeProperties.ccePolicy = ""
    | .properties.containers[0].properties |= if $command == [] then del(.command) else .command = $command end
    | .properties.volumes[0].secret = {} | .properties.volumes[1].azureFile[] = "none")' "$here/template.json" >"$work/template.json"
  # Without --enable-stdio, a later confcom may write a policy under which az container logs shows nothing.
  az confcom acipolicygen --template-file "$work/template.json" --parameters "$work/parameters.json" --tar "$work/image.tar" \
    --outraw --enable-stdio 2>&1 >"$work/confcom.out" | tee "$work/confcom.log"
  grep -q 'read from local tar file' "$work/confcom.log" || fail "confcom has not read $ARCHIVE, so its policy may describe another image"
  # confcom prints three newlines after the policy, which would change the digest.
  jq -Rsj 'rtrimstr("\n\n\n")' "$work/confcom.out" >"$work/unchecked.rego"
  mv "$work/unchecked.rego" "$work/policy.rego"
}
