# gateway.sh: a machine joins as a gateway.

# Empty if it listens as the operator has set it up.
port_of_gateway() {
    listen=$(written "$gateway_settings" listen)
    case ${listen#127.0.0.1:} in
    '') grep -qE '^(tls-listen|unixsocket)[[:blank:]=]' "$gateway_settings" 2> /dev/null || echo $gateway_port ;;
    *[!0-9]*) ;;
    *) echo "${listen#127.0.0.1:}" ;;
    esac
}

gateway_is_ready() { "$programs/kvcli" -p "$1" --timeout 2s ping 2>&1 | grep -q -e PONG -e NOAUTH; } # PORT

gateway_serves() {
    systemctl is-active --quiet kvd-gateway && { [ -z "$(port_of_gateway)" ] || gateway_is_ready "$(port_of_gateway)"; }
}

# Its user needs only +gateway, so NOPERM is a good sign.
gateway_can_log_in() {
    [ "$(written "$gateway_settings" password-file)" = "$gateway_password" ] &&
        KVCLI_AUTH=$(tr -d '\r\n' < "$gateway_password") "$programs/kvcli" -c "$nodes" --ca-fingerprint "$fingerprint" \
            --user "$(written "$gateway_settings" user)" --timeout 15s PING 2>&1 | grep -q -e NOPERM -e PONG
}

# The gateway keeps the id of its cluster beside its state file. One of 0.6.0 does not.
gateway_knows_inviting_cluster() {
    is_inviting_cluster "$(sed -n 's/^cluster //p' "$gateway_members" 2> /dev/null)"
}

# Otherwise it would refuse the inviting cluster as a stranger.
forget_other_cluster() {
    [ -e "$gateway_members" ] && ! gateway_knows_inviting_cluster || return 0
    systemctl stop kvd-gateway
    mv "$gateway_members" "$former_files/members"
}

check_gateway() { # PORT IS-TRUSTED
    if [ -z "$2" ] && [ "$(written "$node_settings" tls-ca-cert-file)" = "$ca_cert" ] && ! was_removed; then
        fail "the node of this machine belongs to another cluster"
    elif [ -z "$has_login" ] && has_gateway && systemctl is-active --quiet kvd-gateway &&
        { [ -z "$2" ] || { [ -s "$gateway_members" ] && ! gateway_knows_inviting_cluster; }; }; then
        fail "the gateway of this machine serves another cluster. To give that up: systemctl stop kvd-gateway, and join again"
    fi
    [ -z "$1" ] || need_free_port kvd-gateway "$1" "Stop it, or choose another port: kvd-setup join --port PORT" loopback
}

write_gateway_settings() { # IS-TRUSTED HAS-LOGIN
    settings=$gateway_settings
    [ -n "$1" ] || install_file "$scratch/ca.crt" "$ca_cert"
    [ -e "$settings" ] || : > "$settings"
    if [ -z "$2" ]; then
        echo "$password" > "$gateway_password.part"
        replace_file "$gateway_password"
        set_setting user "$name"
        set_setting password ''
        set_setting password-file "$gateway_password"
    fi
    [ -z "$given_port" ] || set_setting listen "127.0.0.1:$given_port"
    set_setting nodes "$nodes"
    set_setting tls-nodes yes
    set_setting tls-ca-cert-file "$ca_cert"
}

start_gateway() { # PORT
    restart kvd-gateway
    [ -z "$1" ] || wait_for gateway_is_ready "$1" || fail "the gateway does not reach the cluster: journalctl -u kvd-gateway says why"
}

warn_of_redis() { # PORT
    for unit in redis-server redis valkey-server valkey; do
        if systemctl is-enabled --quiet "$unit" 2> /dev/null; then
            say "$unit starts at boot too. If it uses port $1, turn it off: systemctl disable $unit"
            return
        fi
    done
}

join_as_gateway() {
    [ -z "$given_host" ] || fail "a gateway announces no host"
    port=${given_port:-$(port_of_gateway)} is_trusted='' has_login=''
    [ ! -e "$ca_cert" ] || ! trusts_inviting_cluster || is_trusted=yes
    ! has_gateway || ! gateway_can_log_in || has_login=yes
    if [ "$is_trusted$has_login" = yesyes ] && [ "$port" = "$(port_of_gateway)" ] && runs_this_program kvd-gateway &&
        gateway_knows_inviting_cluster && gateway_serves; then
        keep_running kvd-gateway
        withdraw
        say "the gateway of this machine serves this cluster already, and stays as it is"
        return
    fi
    fetch_ca_cert
    check_gateway "$port" "$is_trusted"
    begin_changes kvd-gateway
    prepare
    former=$(written "$gateway_settings" user | grep '^gateway:' || true)
    [ -n "$has_login" ] || redeem ${former:+"$former"}
    [ -n "$has_login" ] || left_behind="On a member, delete the user that was made for it: kvcli ACL DELUSER $name"
    write_gateway_settings "$is_trusted" "$has_login"
    forget_other_cluster
    start_gateway "$port"
    keep_changes
    left_behind=''
    [ -z "$has_login" ] || withdraw
    if ! has_own_ca && is_unused; then
        systemctl disable --quiet kvd
        clear_data
    fi
    say "the gateway runs${port:+ at 127.0.0.1:$port}, as the user $(written "$gateway_settings" user)"
    [ -z "$port" ] || warn_of_redis "$port"
}
