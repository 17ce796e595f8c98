# invite.sh: invitations: how a member writes one, and how another machine reads it.

in_seconds() {
    number=${1%[smhd]}
    case $number in
    "$1" | '' | 0* | *[!0-9]* | ????????*) fail "'$1' is not a time such as 10m, 1h or 2d" ;;
    esac
    case $1 in
    *s) echo "$number" ;;
    *m) echo $((number * 60)) ;;
    *h) echo $((number * 3600)) ;;
    *d) echo $((number * 86400)) ;;
    esac
}

invite_by_token() { # STATE
    expires=${expires:-1h}
    seconds=$(in_seconds "$expires")
    token=$(new_password)
    fingerprint=$(order ACL CREDENTIAL ca-fingerprint)
    name=$(order ACL INVITE "$role" "$seconds" "$(hash_of "$token")")
    printf '%s 2\njoin %s\nnodes %s\nlifetime %s\n' "$title" "$(addresses bus_ "$1")" "$(addresses '' "$1")" "$(setting tls-cert-lifetime)"
    printf 'voters %s\nstandbys %s\n' "$(addresses bus_ "$(echo "$1" | grep kind=voter)")" "$(addresses bus_ "$(echo "$1" | grep standby=yes)")"
    rotation_lines # before the token, so that an invitation that is cut short is of no use
    printf 'fingerprint %s\nname %s\ntoken %s\n' "$fingerprint" "$name" "$token"
    update_login "$1"
    say "this invitation lets one $role join within $expires"
}

invite_by_secret() { # STATE
    printf '%s 1\njoin %s\nsecret %s\n' "$title" "$(addresses bus_ "$1")" "$(base64 -w0 "$(setting secret-file)")"
    say "this cluster was not made by kvd-setup init. So whoever has this invitation can read all data, for ever: give it to the new machine only"
}

invite() {
    host=$(own_host "${1-}")
    need_cluster
    has_own_ca || [ "$role$expires" = voter ] || fail "--role and --expires are for a cluster that kvd-setup init has made"
    has_own_ca || [ -n "$(setting secret-file)" ] || fail "the members have no secret: set secret-file on all of them first"
    now=$(state)
    if [ "$(of_self bus_port "$now")" = 0 ]; then
        keep_last_copy
        say "node $(of_state node_id "$now") begins to listen for other nodes, at $host"
        open_to_network "$host"
        announce "$host"
        now=$(state)
    fi
    if has_own_ca; then invite_by_token "$now"; else invite_by_secret "$now"; fi
    if [ -z "$(setting cluster)" ] && [ "$role" != gateway ]; then
        # Should this machine's disk be emptied, its node asks the others for the data, and does not begin a new cluster.
        ! is_outdated "$(written "$settings" join)" bus_ "$now" || set_setting join "$(addresses bus_ "$now")"
        set_setting id auto
    fi
}

of_invitation() { # NAME PATTERN
    printf '%s\n' "$invitation" | sed -n "s|^$1 \($2\)\$|\1|p" | head -n 1 | grep . ||
        fail "this is no invitation, or not a whole one: on a member, run kvd-setup invite"
}

# Terminals, mails and Windows add blanks, line ends and marks.
read_invitation() {
    [ ! -t 0 ] || say "paste what 'kvd-setup invite' printed on a member, and press Ctrl-D"
    invitation=$(head -c 65536 | LC_ALL=C tr '\r\t' '\n ' | LC_ALL=C tr -cd '\n -~' | sed 's/^[ >]*//; s/ *$//; s/  */ /g')
    form=$(of_invitation "$title" '[12]')
    join=$(of_invitation join '[][A-Za-z0-9.:,_-]*')
    if [ "$form" = 1 ]; then
        secret_text=$(of_invitation secret '[A-Za-z0-9+/=]*')
        return
    fi
    nodes=$(of_invitation nodes '[][A-Za-z0-9.:,_-]*')
    lifetime=$(of_invitation lifetime '[0-9][0-9]*m\{0,1\}s')
    fingerprint=$(of_invitation fingerprint '[0-9a-f]\{64\}')
    name=$(of_invitation name 'invitation:[0-9a-z:]*')
    password=$(of_invitation token '[0-9a-f]\{48\}')
    role=$(echo "$name" | cut -d: -f2)
}

ask_cluster() { KVCLI_AUTH=$password "$programs/kvcli" -c "$nodes" --ca-fingerprint "$fingerprint" --user "$name" --timeout 15s --raw "$@"; }

# Nobody else can use it afterwards. A node of 0.6.0 cannot do this, and the invitation then expires.
withdraw() {
    case $(ask_cluster ACL REDEEM "$name" 2>&1) in
    OK | *WRONGPASS*) ;;
    *) say "the invitation could not be withdrawn. On a member: kvcli ACL DELUSER $name" ;;
    esac
}

# The name of an invitation has a part of its cluster's id.
is_inviting_cluster() { [ "$(printf %s "$1" | cut -c9-16)" = "$(echo "$name" | cut -d: -f4)" ]; } # CLUSTER-ID

# Whether the CA that this machine has is good for the inviting cluster. Any reply shows that.
trusts_inviting_cluster() {
    KVCLI_AUTH=$password "$programs/kvcli" -c "$nodes" --tls --cacert "$ca_cert" --user "$name" --timeout 15s PING 2>&1 |
        grep -q -e NOPERM -e WRONGPASS -e PONG
}

fetch_ca_cert() {
    if ! said=$(ask_cluster ACL CREDENTIAL ca-cert 2>&1 > "$scratch/ca.crt"); then
        case $said in
        *WRONGPASS*) fail "this invitation is used up, expired or withdrawn: on a member, run kvd-setup invite" ;;
        *) fail "the cluster cannot be asked, and the invitation is still good. $said" ;;
        esac
    fi
}

# Afterwards the name and the password are this machine's own.
redeem() { # [FORMER-USER]
    own_password=$(new_password)
    set -- "$name" "$(uname -n | tr -cd 'A-Za-z0-9._-')" "$(hash_of "$own_password")" "$@"
    if ! own_name=$(ask_cluster ACL REDEEM "$@" 2> /dev/null); then
        own_name=$(ask_cluster ACL REDEEM "$1" "$2" "$3") || # a node of 0.6.0 takes no former user
            fail "the cluster has not taken the invitation: on a member, run kvd-setup invite"
        [ $# = 3 ] || say "delete the gateway's former user. On a member: kvcli ACL DELUSER $4"
    fi
    name=$own_name password=$own_password
}
