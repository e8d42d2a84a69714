<!-- The usual protocols under Raft, over TCP, with short timeouts and frequent snapshots. -->
<config xmlns="urn:org:jgroups">
    <TCP bind_addr="${address}" bind_port="7800" port_range="0"/>
    <TCPPING initial_hosts="n1[7800],n2[7800],n3[7800],n4[7800]" port_range="0"/>
    <MERGE3 min_interval="1000" max_interval="2000"/>
    <FD_SOCK2 bind_addr="${address}"/>
    <FD_ALL3 interval="500" timeout="2000"/>
    <VERIFY_SUSPECT2 timeout="500"/>
    <pbcast.NAKACK2 use_mcast_xmit="false" xmit_interval="500"/>
    <UNICAST3 xmit_interval="500"/>
    <pbcast.STABLE/>
    <raft.NO_DUPES/>
    <pbcast.GMS join_timeout="1000" print_local_addr="false"/>
    <UFC/>
    <MFC/>
    <FRAG4/>
    <raft.ELECTION/>
    <raft.RAFT members="${members}" raft_id="${name}" log_dir="${data}" log_use_fsync="true"
               max_log_size="${log_bytes}" resend_interval="200"/>
    <raft.REDIRECT/>
</config>
