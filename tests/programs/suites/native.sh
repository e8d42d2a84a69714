#!/bin/sh
# Runs a command on the real Linux as it would run in the simulator: as the user octo, with the same environment, and in
# namespaces of its own. The only network is its own loopback, and all of its processes end with it.
#
# usage: native.sh FILES WORK COMMAND
set -eu
if [ $$ -ne 1 ]; then
    user=
    [ "$(id -u)" -eq 0 ] || user=--map-root-user
    exec unshare $user --net --mount --uts --ipc --pid --fork --kill-child --mount-proc sh "$0" "$@" "$user"
fi
id=64123 # belongs to no account of the host
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
ip link set lo up
hostname c1
mount -t tmpfs tmpfs /run # This also hides the sockets of the host's resolvers.
mkdir /run/files /run/work
mount --bind "$1" /run/files
mount --bind "$2" /run/work
for folder in /tmp /var/tmp /dev/shm; do
    mount -t tmpfs tmpfs $folder
done
replace() {
    printf '%b' "$2" >"/run/$1"
    mount --bind "/run/$1" "/etc/$1"
}
replace passwd "root:x:0:0:root:/root:/bin/sh\nocto:x:$id:$id:octo:/run/work:/bin/sh
nobody:x:65534:65534:nobody:/nonexistent:/usr/sbin/nologin\n"
replace group "root:x:0:\nocto:x:$id:\nnogroup:x:65534:\n"
replace nsswitch.conf 'passwd: files\ngroup: files\nhosts: files dns\n'
replace hosts '127.0.0.1 localhost\n127.0.1.1 c1\n'
replace resolv.conf 'nameserver 127.0.0.1\n'
if [ -z "$4" ]; then
    chown $id:$id /run/work
    become="setpriv --reuid $id --regid $id --clear-groups"
else
    become="unshare --map-user $id --map-group $id"
fi
cd /run/work
umask 022
# No exec: this shell stays as init, which reaps orphans.
$become env -i --default-signal PATH=$PATH HOME=/run/work USER=octo LOGNAME=octo LC_ALL=C.UTF-8 TZ=UTC TERM=dumb \
    NO_COLOR=1 OCTO_FILES=/run/files sh -c "$3" || exit
