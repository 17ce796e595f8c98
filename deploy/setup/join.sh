# join.sh: a machine becomes a member.

# Nothing that anybody has written.
is_unused() {
    [ ! -e "$data/log" ] && return 0
    now=$(state)
    [ "$(of_state members "$now")" = 1 ] && [ "$(of_state key_count "$now")" = 0 ] || return 1
    [ "$(of_state formed "$now")" = yes ] || return 0
    [ "$(ask ACL LIST)" = "user default on nopass ~* &* +@all" ] && [ -z "$(ask FUNCTION LIST)" ]
}

has_joined_or_ended() {
    [ "$(of_state formed "$(state)")" = yes ] || ! systemctl is-active --quiet kvd
}

last_words() { journalctl -u kvd -n 30 -o cat 2>/dev/null | sed -n 's/.*event=\(exiting\|join-[a-z-]*\) .*reason="\(.*\)"$/\2/p' | tail -n 1; }

clear_data() { # of a node that no cluster has taken
    systemctl stop kvd 2>/dev/null || true
    find "$data" -mindepth 1 -delete 2>/dev/null || true
}

take_keys() { # HOST
    if [ "$form" = 1 ]; then
        printf '%s' "$secret_text" | base64 -d > "$secret.part"
        replace_file "$secret"
        open_to_network "$1"
        return
    fi
    redeem
    forget_rotation
    note_finished_rotations
    install_file "$scratch/ca.crt" "$ca_cert"
    if ! ask_cluster ACL CREDENTIAL ca-key > "$ca_key.part" || ! ask_cluster ACL CREDENTIAL secret > "$secret.part"; then
        fail "the cluster has not sent its keys: on a member, run kvd-setup invite"
    fi
    replace_file "$ca_key"
    replace_file "$secret"
    open_with_tls "$1"
    set_setting join-as "$role"
}

# A new node takes the place of the member that has its address, and so its role.
check_role() { # HOST
    [ "$role" = voter ] && other=standby || other=voter
    case ,$(printf '%s\n' "$invitation" | sed -n "s/^${other}s //p"), in
    *,"$1:$bus_port",*) fail "a $other has this address, and the invitation is for a $role. Remove that member first: kvcli remove" ;;
    esac
}

is_member_of_inviting_cluster() { # STATE
    [ "$(of_state formed "$1")" = yes ] && [ "$(of_self bus_port "$1")" != 0 ] || return 1 # else a copy from the same image
    if [ "$form" = 2 ]; then
        is_inviting_cluster "$(of_state cluster_id "$1")"
    else
        [ "$(base64 -w0 "$(setting secret-file)" 2> /dev/null)" = "$secret_text" ]
    fi
}

join_again() { # STATE
    [ -n "$(of_self bus_port "$1")" ] || fail "node $(of_state node_id "$1") is added, but the members have not reached its port $bus_port yet"
    [ "$(of_self standby "$1")" = yes ] && own_role=standby || own_role=voter
    [ "$form" = 1 ] || [ "$own_role" = "$role" ] || fail "the node of this machine is a $own_role of this cluster already, and the invitation is for a $role"
    [ -z "$given_host" ] || is_announced "$host" "$1" || fail "the node of this machine is a member of this cluster already, at $(of_self bus_host "$1")"
    [ "$form" = 1 ] || withdraw
    say "node $(of_state node_id "$1") is a member of this cluster already, and stays as it is"
}

check_member() {
    keep_last_copy
    [ ! -e "$data/log" ] || [ -n "$(state)" ] || was_removed ||
        fail "the node of this machine has data of its own, and does not run. Start it: systemctl start kvd. Or, to give its data up, empty $data, and join again"
    is_unused || fail "the node of this machine has data of its own. To give it up: systemctl stop kvd, empty $data, and join again"
    if [ "$form" = 1 ]; then
        ! has_own_ca || fail "this machine has the keys of another cluster. To give them up, delete $node_settings and $ca_key"
        need_node_ports $bus_port $client_port
        return
    fi
    check_role "$host"
    need_no_rotation
    need_node_ports $bus_port $tls_port $http_port
    fetch_ca_cert
    if has_gateway && [ "$(written "$gateway_settings" tls-ca-cert-file)" = "$ca_cert" ] && ! trusts_inviting_cluster; then
        fail "the gateway of this machine belongs to another cluster. To give it up: systemctl disable --now kvd-gateway, and delete $gateway_settings"
    fi
}

join_as_member() {
    [ -z "$given_port" ] || fail "--port is for a gateway, and this invitation is for a $role"
    host=$(own_host "$given_host") now=$(state)
    if is_member_of_inviting_cluster "$now"; then
        join_again "$now"
        return
    fi
    check_member
    begin_changes kvd
    prepare
    take_keys "$host"
    set_setting cluster ''
    set_setting join "$join"
    set_setting id auto
    clear_data
    check_machine
    trap 'keep_changes; exit 1' HUP INT TERM # the cluster may count on this node from now on
    restart
    if ! wait_for has_joined_or_ended; then
        keep_changes
        fail "the node still waits for the cluster: $(last_words)"
    fi
    now=$(state)
    if [ "$(of_state formed "$now")" != yes ]; then
        why=$(last_words)
        clear_data
        fail "the cluster refuses this node: $why"
    fi
    keep_changes
    id=$(of_state node_id "$now")
    if ! wait_for leads_or_follows; then
        fail "node $id is added, but the members do not reach $host:$bus_port. Open that port. If the address is wrong:
kvcli remove $id, then empty $data, and join again with the right one"
    fi
    [ "$form" = 1 ] || ask ACL DELUSER "$name" > /dev/null 2>&1 # if the node is still loading, that user expires
    say "node $id has joined the cluster, and gets its data"
    [ "$form" = 1 ] || [ -e "$login" ] || say "to use kvcli on this machine, copy $login from the first one"
}

join_cluster() {
    read_invitation
    if [ "$role" = gateway ]; then join_as_gateway; else join_as_member; fi
}
