#!/usr/bin/env bash
# Starts three nodes on Azure's confidential container instances. See ../README.md.
here=$(CDPATH='' cd "$(dirname "$0")" && pwd)
. "$here/../common.sh"
[ -z "${PARTIES:-}" ] || fail "container instances cannot keep seats safely (see deploy/README.md): use azure-vms, or MEMBERS instead of PARTIES"
need GROUP ARCHIVE IMAGE -- az docker
read_zones '^[1-9]$' "1 2 3"
[[ ${#zones[@]} = [03] ]] || fail "ZONES is \"$ZONES\": name a zone for each of the three nodes, as in \"1 2 3\""
stay_in "containers in the group $GROUP${zones[*]:+, in the zones ${zones[*]}}"

location=$(az group show --name "$GROUP" --query location --output tsv)
outside=("$NAME-"{0,1,2}".$location.azurecontainer.io")
inside=("${outside[@]}")

# write_parameters POLICY NODE...
write_parameters() {
  local policy=$1 node file
  shift
  for node; do
    for file in "$work/node$node"/*; do
      jq -Rs --arg node "node$node" --arg name "${file##*/}" '{($node): {($name): @base64}}' "$file"
    done
  done | jq -s --arg name "$NAME" --arg image "$IMAGE" --arg zones "${zones[*]}" --rawfile policy "$policy" '{contentVersion: "1.0.0.0", parameters: ({
    name: $name, image: $image, policy: ($policy | @base64), nodes: $ARGS.positional, zones: ($zones | split(" ")),
    files: (reduce .[] as $f ({}; . * $f))
  } | map_values({value: .}))}' --jsonargs "$@" >"$work/parameters.json"
}

create() {
  local node
  for node; do
    write_values "$node" /etc/synod/
    jq -s '.[0] * .[1]' "$here/node.json" "$work/node$node/values.json" >"$work/node$node/node.json"
    rm "$work/node$node/values.json"
  done
  write_parameters "$work/policy.rego" "$@"
  az deployment group create --resource-group "$GROUP" --name "$NAME" --template-file "$here/template.json" --parameters "@$work/parameters.json" --output none
}

if [ ! -e "$work/first-created" ]; then # until then, ARCHIVE and IMAGE can be corrected
  # confcom reads an archive only if it has the template's name of the image. Otherwise it asks the registry.
  loaded=$(docker load --input "$ARCHIVE" | sed -n 's/^Loaded image: //p' | grep -v -e '-arm64$')
  docker tag "$loaded" "$IMAGE"
  docker push "$IMAGE"
  docker save --output "$work/image.tar" "$IMAGE"
  write_parameters /dev/null
  # confcom knows no loops or functions. It gets one node, without the values that no policy covers.
  jq 'del(.variables) | .resources |= map(select(.properties.containers) | del(.copy, .dependsOn, .zones, .properties.ipAddress)
    | .name = "node" | .properties.confidentialComputeProperties.ccePolicy = ""
    | .properties.volumes[0].secret = {} | .properties.volumes[1].azureFile[] = "none")' "$here/template.json" >"$work/template.json"
  az confcom acipolicygen --template-file "$work/template.json" --parameters "$work/parameters.json" --tar "$work/image.tar" \
    --outraw --save-to-file "$work/unchecked.rego" 2>&1 | tee "$work/confcom.log"
  grep -q 'read from local tar file' "$work/confcom.log" || fail "confcom has not read $ARCHIVE, so its policy may describe another image"
  mv "$work/unchecked.rego" "$work/policy.rego"
fi
write_policy snp --security-policy "$work/policy.rego"
start_service
