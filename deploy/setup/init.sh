# init.sh: the first node of a secure cluster.

make_ca() {
    rm -f "$ca_cert.part" "$ca_key.part"
    if [ -z "$given_cert$given_key" ]; then
        "$programs/kvd" new-ca "$ca_cert.part" "$ca_key.part"
    elif ! cat -- "$given_cert" > "$ca_cert.part" || ! cat -- "$given_key" > "$ca_key.part"; then
        fail "--ca-cert and --ca-key must each name a file"
    fi
    if ! said=$("$programs/kvd" --check-config --tls-replication yes --tls-ca-cert-file "$ca_cert.part" --tls-ca-key-file "$ca_key.part" \
        ${lifetime:+--tls-cert-lifetime "$lifetime"} 2>&1 > /dev/null) || printf %s "$said" | grep -q 'certificate-is-'; then
        fail "nothing is changed, because no certificate can be made: $said"
    fi
    replace_file "$ca_cert"
    replace_file "$ca_key"
}

# Each invitation brings its list of nodes up to date.
write_login() { # PASSWORD
    printf 'export KVCLI_CLUSTER="%s"\nexport KVCLI_CACERT=%s\nexport KVCLI_AUTH=%s\n' "$(addresses '' "$(state)")" "$ca_cert" "$1" > "$login"
}

# While the node is alone, this can be repeated, as with another host or after a restore. The CA and the password stay.
init() {
    host=$(own_host "${1-}")
    [ -z "$first_user" ] || check_user_name "$first_user"
    need_no_rotation
    prepare
    if [ -e "$data/log" ]; then
        [ -n "$(setting data)" ] || fail "this node has data, and settings that kvd refuses. Correct them, or give the data up: empty $data"
        [ -n "$(state)" ] || { chown -hR kvd:kvd "$data" && restart; } # root may have restored it
        [ "$(of_state members "$(state)")" = 1 ] || fail "this node is a member of a cluster already. To add a machine: kvd-setup invite"
    elif [ -e "$ca_key" ] && [ -n "$(setting join)" ]; then
        fail "this machine has the keys of a cluster. To go back into it: systemctl start kvd. To begin another one: delete $ca_key first"
    else
        set_setting cluster ''
        set_setting join ''
        set_setting id 1
    fi
    if [ -n "$given_cert$given_key" ] || [ ! -e "$data/log" ] || ! has_own_ca; then # else gateways may rely on this one
        make_ca
    fi
    lifetime=${lifetime:-$(setting tls-cert-lifetime)}
    open_with_tls "$host"
    check_machine
    announce "$host"
    password=$(sed -n 's/^export KVCLI_AUTH=//p' "$login" 2> /dev/null | tr -d '\r' | grep .) || password=$(new_password)
    order ACL SETUSER default on "$(hash_of "$password")" allkeys allchannels allcommands > /dev/null
    write_login "$password"
    say "the cluster runs at $host:$tls_port. The administrator's password is in $login: keep a copy. For kvcli, run: . $login"
    say "on each other machine, run: ssh root@$(uname -n) kvd-setup invite [--role standby|gateway] | kvd-setup join"
    if [ -n "$first_user" ] && has_user "$first_user"; then
        say "the user $first_user exists already, and keeps its URL"
    elif [ -n "$first_user" ]; then
        add_user "$first_user"
    fi
}
