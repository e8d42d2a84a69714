#!/bin/sh
# Writes a node's key and its settings. The keys are fixed, so that each node can name its peers.
set -eu

# usage: public_key NODE. The private key of Ed25519 is the node's number, here behind its header of PKCS #8.
public_key() {
    printf '302E020100300506032B657004220420%064d' "$1" | basenc -d --base16 |
        openssl pkey -inform DER -pubout -outform DER | tail -c 32 | basenc --base16
}

peers=
for node in 1 2 3; do
    peers="$peers'$(public_key $node)@n$node:3901',"
done
mkdir meta
printf '%064d%s' "$OCTO_NODE" "$(public_key "$OCTO_NODE")" | basenc -d --base16 >meta/node_key
chmod 600 meta/node_key

cat >garage.toml <<END
metadata_dir = "meta"
data_dir = "data"
metadata_fsync = true
data_fsync = true
lmdb_map_size = "256M"
replication_factor = 3
rpc_bind_addr = "0.0.0.0:3901"
rpc_public_addr = "$OCTO_ADDRESS:3901"
rpc_secret = "$(printf %064d 1)"
bootstrap_peers = [$peers]
s3_api = {s3_region = "garage", api_bind_addr = "0.0.0.0:3900"}
admin = {api_bind_addr = "0.0.0.0:3903", admin_token = "test"}
END
