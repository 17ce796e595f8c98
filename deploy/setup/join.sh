# join.sh: a machine becomes a member or a gateway.

# Nothing that anybody has written.
is_unused() {
    [ ! -e "$data/log" ] && return 0
    now=$(state)
    [ "$(of_state members "$now")" = 1 ] && [ "$(of_state key_count "$now")" = 0 ] || return 1
    [ "$(of_state formed "$now")" = yes ] || return 0
    [ "$(ask ACL LIST)" = "user default on nopass ~* &* +@all" ] && [ -z "$(ask FUNCTION LIST)" ]
}

# Afterwards the name and the password are this machine's own.
redeem() {
    if ! said=$(ask_cluster ACL CREDENTIAL ca-cert 2>&1 > "$ca_cert.part"); then
        case $said in
        *WRONGPASS*) fail "this invitation is used up, expired or withdrawn: on a member, run kvd-setup invite" ;;
        *) fail "the cluster cannot be asked, and the invitation is still good. $said" ;;
        esac
    fi
    if [ "$role" = gateway ] && has_own_ca; then
        [ "$(order ACL CREDENTIAL ca-fingerprint)" = "$fingerprint" ] || fail "the node of this machine belongs to another cluster"
    fi
    own_password=$(new_password)
    name=$(ask_cluster ACL REDEEM "$name" "$(uname -n | tr -cd 'A-Za-z0-9._-')" "$(hash_of "$own_password")") ||
        fail "the cluster has not taken the invitation: on a member, run kvd-setup invite"
    password=$own_password
    replace_file "$ca_cert"
}

gateway_is_ready() { "$programs/kvcli" -p $gateway_port --timeout 2s ping 2>&1 | grep -q -e PONG -e NOAUTH; }

join_as_gateway() {
    redeem
    if ! has_own_ca && is_unused; then
        systemctl disable --quiet kvd
        clear_data
    fi
    echo "$password" > "$gateway_password.part"
    replace_file "$gateway_password"
    settings=$gateway_settings
    touch "$settings"
    former=$(sed -n 's/^user  *\(gateway:.*\)/\1/p' "$settings")
    set_setting nodes "$nodes"
    set_setting user "$name"
    set_setting password ''
    set_setting password-file "$gateway_password"
    set_setting tls-nodes yes
    set_setting tls-ca-cert-file "$ca_cert"
    restart kvd-gateway
    grep -qE '^(listen|tls-listen|unixsocket)' "$settings" || wait_for gateway_is_ready ||
        fail "the gateway does not reach the cluster: journalctl -u kvd-gateway says why"
    case $nodes in
    *,*) ;;
    *) say "it knows one node, and cannot start while that is down. Join again when the cluster has all its nodes" ;;
    esac
    say "the gateway runs, as the user $name${former:+. Delete its former one: kvcli ACL DELUSER $former}"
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

join_as_member() {
    host=$(own_host "${1-}")
    is_unused || fail "the node of this machine has data of its own. To give it up: systemctl stop kvd, empty $data, and join again"
    [ "$form" = 1 ] || check_role "$host"
    need_no_rotation
    take_keys "$host"
    set_setting cluster ''
    set_setting join "$join"
    set_setting id auto
    clear_data
    check_machine
    restart
    wait_for has_joined_or_ended || fail "the node still waits for the cluster: $(last_words)"
    now=$(state)
    if [ "$(of_state formed "$now")" != yes ]; then
        why=$(last_words)
        clear_data
        fail "the cluster refuses this node, which is stopped: $why"
    fi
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
    prepare
    if [ "$role" = gateway ]; then join_as_gateway; else join_as_member "$@"; fi
}
