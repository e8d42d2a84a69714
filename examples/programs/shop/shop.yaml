# Needs from Debian: busybox-static gosu postgresql-15 python3-pip redis-server umoci
# Needs from conda-forge: docker-compose
name: shop
summary: every order that the shop has accepted is shipped
host: programs

programs:
  compose: installed/compose.json
  images: installed/images
  workload: set
  invoke: python3 $OCTO_FILES/client.py
  clients: 1
