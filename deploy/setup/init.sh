# init.sh: the first node of a secure cluster.

# A CA whose life has not begun is kept, because gateways may trust it, and the clock may be what is wrong.
check_ca() { # CERTIFICATE KEY
    why=$(try_ca "$1" "$2" --tls-replication yes ${lifetime:+--tls-cert-lifetime "$lifetime"}) ||
        fail "nothing is changed, because no certificate can be made: $why
The clock of this machine says $(date -u '+%F %R') UTC. If that is wrong, set it. For a new CA: kvd-setup init --new-ca"
}

has_ca() { has_own_ca && [ -e "$ca_key" ]; }

asks_for_other_ca() {
    [ -z "$new_ca" ] || return 0
    [ -n "$given_cert$given_key" ] && ! { cmp -s -- "$given_cert" "$ca_cert" && cmp -s -- "$given_key" "$ca_key"; }
}

# Into a folder of its own, so that a refusal changes nothing.
make_ca() {
    if [ -z "$given_cert$given_key" ]; then
        "$programs/kvd" new-ca "$scratch/ca.crt" "$scratch/ca.key"
    elif ! cat -- "$given_cert" > "$scratch/ca.crt" || ! cat -- "$given_key" > "$scratch/ca.key"; then
        fail "--ca-cert and --ca-key must each name a file"
    fi
    check_ca "$scratch/ca.crt" "$scratch/ca.key"
}

choose_ca() { # STATE
    if has_ca && ! asks_for_other_ca; then
        check_ca "$ca_cert" "$ca_key"
        return
    fi
    if has_gateway && [ "$(written "$gateway_settings" tls-ca-cert-file)" = "$ca_cert" ]; then
        fail "nothing is changed, because the gateway of this machine relies on $ca_cert"
    elif has_ca && { printf %s "$1" | grep -q '^gateway_[0-9]' || ask ACL USERS 2> /dev/null | grep -q '^gateway:'; }; then
        fail "nothing is changed, because gateways rely on the present CA. To change it: kvd-setup rotate ca"
    fi
    make_ca
}

# A cluster that has grown is left as it is.
init_again() { # STATE
    if ! has_own_ca || [ ! -e "$login" ]; then
        fail "this node is a member of a cluster already. To add a machine: kvd-setup invite"
    fi
    ! asks_for_other_ca || fail "this node is a member of a cluster already. To change its CA: kvd-setup rotate ca"
    [ -z "$given_host" ] || is_announced "$host" "$1" || fail "this node is a member of a cluster already, at $(of_self bus_host "$1")"
    [ -z "$lifetime" ] || [ "$lifetime" = "$(written "$settings" tls-cert-lifetime)" ] ||
        [ "$("$programs/kvd" --check-config --tls-cert-lifetime "$lifetime" 2> /dev/null | sed -n 's/^tls-cert-lifetime = //p')" = "$(setting tls-cert-lifetime)" ] ||
        fail "this node is a member of a cluster already. To change the lifetime, set tls-cert-lifetime in $settings"
    say "this node is a member of a cluster already, and stays as it is"
}

# Whoever has changed the user default since keeps that, unless the node had to be set up again, as after a restore.
set_password() { # yes: it had to
    if ! password=$(admin_password); then
        password=$(new_password)
        printf 'export KVCLI_CLUSTER=""\nexport KVCLI_CACERT=%s\nexport KVCLI_AUTH=%s\n' "$ca_cert" "$password" > "$login.part"
        take_part "$login"
        set -- yes
    fi
    update_login "$(state)"
    if [ -n "$1" ] || order ACL LIST | grep -q '^user default .*nopass'; then
        order ACL SETUSER default on "$(hash_of "$password")" allkeys allchannels allcommands > /dev/null
    fi
}

# While the node is alone, it can get another host or another CA.
init_alone() { # STATE WAS-STARTED
    need_no_rotation
    is_set_up=''
    ! has_ca || ! is_announced "$host" "$1" || [ "$(of_self port "$1")" != $tls_port ] || is_set_up=yes
    choose_ca "$1"
    need_node_ports $bus_port $tls_port $http_port
    prepare
    has_changed=''
    if [ ! -e "$data/log" ]; then
        forget_rotation
        set_setting cluster ''
        set_setting join ''
        set_setting id 1
    fi
    if [ -e "$scratch/ca.key" ]; then
        install_file "$scratch/ca.crt" "$ca_cert"
        install_file "$scratch/ca.key" "$ca_key"
    fi
    lifetime=${lifetime:-$(written "$settings" tls-cert-lifetime)}
    if [ -n "$is_set_up" ]; then set_setting tls-cert-lifetime "$lifetime"; else open_with_tls "$host"; fi # the operator's edits stay
    if [ -n "$has_changed" ] || [ -z "$is_set_up" ]; then
        check_machine
        announce "$host"
        set -- "$1" yes
    fi
    set_password "$2"
    say "the cluster runs at $host:$tls_port. The administrator's password is in $login: keep a copy. For kvcli, run: . $login"
    say "to add a machine, run: kvd-setup invite [--role standby|gateway] | ssh root@MACHINE kvd-setup join"
}

init() {
    host=$(own_host "$given_host")
    [ -z "$first_user" ] || check_user_name "$first_user"
    [ -z "$new_ca" ] || [ -z "$given_cert$given_key" ] || fail "give --new-ca, or --ca-cert and --ca-key, but not both"
    need_no_gateway
    keep_last_copy
    was_started=''
    if [ -e "$data/log" ] && [ -z "$(state)" ]; then
        ! was_removed || fail "the node of this machine was removed from its cluster. To give its data up: empty $data"
        [ -e "$login" ] || ! has_ca || [ -z "$(setting join)" ] || fail "this node has joined a cluster, and does not run: systemctl start kvd"
        ! has_ca || asks_for_other_ca || check_ca "$ca_cert" "$ca_key"
        prepare
        [ -n "$(setting data)" ] || fail "this node has data, and settings that kvd refuses. Correct them, or give the data up: empty $data"
        chown -hR kvd:kvd "$data" # root may have restored it
        restart
        was_started=yes
    elif [ ! -e "$data/log" ] && [ -e "$ca_key" ] && [ -n "$(setting join)" ]; then
        fail "this machine has the keys of a cluster. To go back into it: systemctl start kvd. To begin another one: delete $ca_key first"
    fi
    now=$(state)
    if [ -n "$now" ] && [ "$(of_state members "$now")" != 1 ]; then init_again "$now"; else init_alone "$now" "$was_started"; fi
    [ -z "$first_user" ] || add_user "$first_user"
}
