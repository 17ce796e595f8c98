# rotate.sh: a new cluster secret or CA for a cluster that runs. The administrator's password is in password.sh.
#
# Each run takes this machine as far as the others allow, and says what comes next. A member goes through these steps:
#
#   secret   1. uses the new secret, and accepts the old one    2. drops the old one, when all its links use the new one
#   ca       1. trusts both CAs    2. signs with the new key, when all members and gateways trust it
#            3. drops the old CA, when each member shows a certificate of the new one
#
# New keys are in the invitation itself. Fetching them would be of no use after a theft: the old CA's key can pose as any node.
#
# A member keeps them in $rotations until it is finished, and the files in use show its step. Meanwhile it has a mark in the cluster:
# a user that is off, rotation:KIND:CLUSTER:NODE:ID:STEP. Step 0 claims the rotation, and 1 says that the node has loaded the new key.
# Only the marks of today's members of this cluster count. ID is a hash that tells rotations apart, and shows that an invitation is whole.

# ---- what the cluster knows ----

look() {
    now=$(state)
    self=$(of_state node_id "$now") cluster=$(of_state cluster_id "$now")
    [ -n "$self" ] || fail "the node of this machine does not answer: systemctl status kvd"
    order RAFT STATUS READ > /dev/null # the admin socket lists the users that this node knows, so let it catch up
    users=$(order ACL USERS) || exit 1
}

members() { # ID HOST PORT CONNECTED SECRET of each
    printf '%s\n' "$now" | awk -F '[:,]' '/^member_/ && !/,kind=none/ {
        split("", of); count = split(substr($0, length($1) + 2), fields, ",")
        for (i = 1; i <= count; i++) { split(fields[i], pair, "="); of[pair[1]] = pair[2] }
        print substr($1, 8), (of["host"] == "" ? of["bus_host"] : of["host"]), of["port"], of["connected"], of["bus_secret"] }'
}

marks() { # NODE HOST ID STEP of each
    members | while read -r node at _; do
        printf '%s\n' "$users" | sed -n "s/^rotation:$kind:$cluster:$node:\([0-9a-f]*\):\([01]\)\$/$node $at \1 \2/p"
    done
}

has_mark() { marks | grep -q "^$1 .* $rotation $2\$"; } # NODE STEP
open_rotation() { marks | awk '{ print $3; exit }'; }
other_marks() { marks | awk -v own="$rotation" '$3 "" != own'; }
name_nodes() { awk '!seen[$1]++ { printf "%snode %s (%s)", (count++ ? ", " : ""), $1, $2 }'; }

mark() { # STEP
    order ACL SETUSER "rotation:$kind:$cluster:$self:$rotation:$1" off > /dev/null
    look
}

# Also those that removed members have left, and those that came with a backup.
unmark() {
    look
    others=$(members | awk -v self="$self" '$1 != self { printf "%s|", $1 }')
    for user in $(printf '%s\n' "$users" | grep -E "^rotation:$kind(:[0-9a-f]+){4}\$" | grep -vE "^rotation:$kind:$cluster:(${others}none):"); do
        order ACL DELUSER "$user" > /dev/null
    done
    look
}

gateways() { printf '%s\n' "$now" | sed -n 's/%3A/:/g; s/^gateway_[0-9]*:name=\(.*\)/\1,/p'; }
are_all_gateways_listed() { [ "$(gateways | wc -l)" -ge "$(of_state gateways "$now")" ]; }

# ---- certificates ----

# One on each line, in base64. A key in the same file is left out.
certificates() { # FILE
    LC_ALL=C tr '\r' '\n' < "$1" | LC_ALL=C tr -cd '\n!-~' |
        awk '/^-----END/ { if (inside) print text; inside = 0 } inside { text = text $0 } /^-----BEGINCERTIFICATE-----$/ { inside = 1; text = "" }'
}

as_pem() {
    while read -r text; do
        printf '%s\n' '-----BEGIN CERTIFICATE-----' "$(printf %s "$text" | fold -w 64)" '-----END CERTIFICATE-----'
    done
}

fingerprints() { certificates "$1" | while read -r text; do printf %s "$text" | base64 -d | sha256sum | cut -c1-64; done; }
has_all_of() { [ -s "$2" ] && ! fingerprints "$2" | grep -qvxF -e "$(fingerprints "$1")"; } # FILE OTHER-FILE

try_on_node() { try_ca "$@" --config "$settings" --data "$data"; } # CERTIFICATE KEY [SETTING...]
is_key_of() { ! try_on_node "$1" "$2" | grep -q 'does not belong'; } # CERTIFICATE KEY

# ---- the new key on this machine ----

id_of() { { echo "kvd rotation"; cat "$@"; } | sha256sum | cut -c1-16; }
kept_id() { if [ "$kind" = ca ]; then id_of "$1/cert"; else id_of "$1/key"; fi; } # FOLDER

is_in_use() {
    [ -d "$kept" ] || return 1
    if [ "$kind" = ca ]; then has_all_of "$ca_cert" "$kept/cert"; else cmp -s "$kept/key" "$secret"; fi
}

make_secret() { head -c 32 /dev/urandom | base64 > "$work/key"; }

# The certificate that belongs to the key comes first.
make_new_ca() {
    if [ -z "$given_cert$given_key" ]; then
        "$programs/kvd" new-ca "$work/cert" "$work/key" > /dev/null
        return
    fi
    for file in "$given_cert" "$given_key"; do
        [ -f "$file" ] || fail "--ca-cert and --ca-key must each name a file"
    done
    cat -- "$given_key" > "$work/key"
    why=$(try_on_node "$given_cert" "$work/key") || fail "nothing is changed, because no certificate can be made: $why"
    ! is_key_of "$ca_cert" "$work/key" ||
        fail "the cluster's CA has this key already. If its certificate was renewed, put that in place of $ca_cert on all machines"
    for text in $(certificates "$given_cert"); do
        echo "$text" | as_pem > "$work/one"
        if is_key_of "$work/one" "$work/key"; then cat "$work/one" >> "$work/cert"; else cat "$work/one" >> "$work/chain"; fi
    done
    [ -s "$work/cert" ] || fail "$given_cert must have each line of its certificates on a line of its own"
    [ ! -e "$work/chain" ] || cat "$work/chain" >> "$work/cert"
    rm -f "$work/one" "$work/chain"
    for address in $(addresses '' "$now" | tr , ' '); do # the CA may have name constraints
        why=$(try_on_node "$work/cert" "$work/key" --tls-listen "0.0.0.0:$tls_port@$address") ||
            fail "nothing is changed, because no certificate can be made for $address: $why"
    done
    ! fingerprints "$work/cert" | grep -qxF -e "$(fingerprints "$ca_cert")" ||
        say "the old and the new CA have the same root. Whoever trusts that root still accepts certificates of the old CA, until it expires"
}

# The claim comes before the key is used. Of two that claim at once, at least one sees the other.
keep_new_key() {
    install -d -m 0700 "$rotations"
    rm -rf "$kept" "$kept.part"
    cp -R "$work" "$kept.part"
    sync "$kept.part"/*
    mv "$kept.part" "$kept"
    mark 0
}

need_one_rotation() {
    rivals=$(other_marks | name_nodes)
    [ -n "$rivals" ] || return 0
    ! is_in_use || fail "this member and $rivals have begun different rotations. Remove one side (kvcli remove), and finish on the other"
    unmark
    rm -rf "$kept"
    fail "$rivals has begun another rotation at the same time, so this one is given up. Run this again to see what comes next"
}

# ---- invitations ----

carry() { base64 -w 76 "$2" | sed "s/^/$1 /"; }                                                        # NAME FILE
unpack() { printf '%s\n' "$invitation" | sed -n "s/^$1 //p" | base64 -d > "$2" 2> /dev/null || true; } # NAME FILE

rotation_lines() {
    has_own_ca || return 0
    look
    for kind in secret ca; do
        kept=$rotations/$kind
        [ ! -s "$kept.done" ] || echo "finished $kind $(cat "$kept.done")"
        if is_in_use; then rotation=$(kept_id "$kept"); else rotation=$(open_rotation); fi
        [ -n "$rotation" ] || continue
        echo "rotation $kind $rotation"
        is_in_use || continue
        [ "$kind" != ca ] || carry new-ca-cert "$kept/cert"
        [ "$role" != gateway ] || continue
        carry "new-$kind-key" "$kept/key"
        say "this invitation holds the new key for 'kvd-setup rotate $kind', which does not expire: pipe it, and keep no copy"
    done
}

need_no_rotation() {
    pending=$(printf '%s\n' "${invitation-}" | sed -n 's/^rotation \([a-z]*\) .*/\1/p' | head -n 1)
    for kind in secret ca; do
        kept=$rotations/$kind
        if is_in_use && [ -n "$(state)" ]; then pending=$kind; fi
    done
    [ -z "$pending" ] || fail "the cluster is changing its keys. Finish that first: on a member, 'kvd-setup rotate $pending' says what comes next"
}

# A new member has the keys that these rotations have made. So it too begins another one only when asked.
note_finished_rotations() {
    for kind in secret ca; do
        finished=$(of_invitation "finished $kind" '[0-9a-f]\{16\}' 2> /dev/null) || continue
        install -d -m 0700 "$rotations"
        echo "$finished" > "$rotations/$kind.done"
        sync "$rotations/$kind.done"
    done
}

# For a machine that leaves its cluster, or gets the keys of another one.
forget_rotation() {
    rm -rf "$rotations"
    [ -e "$old_secret" ] || return 0
    set_setting old-secret-file ''
    rm -f "$old_secret"
}

# ssh leaves standard input open, though nothing comes. So this waits long only for an invitation that is needed.
read_offer() { # SECONDS; 0: no limit
    invitation=''
    [ ! -t 0 ] || [ "$1" = 0 ] || return 0
    [ ! -t 0 ] || say "paste what 'kvd-setup invite' printed on a member, and press Ctrl-D"
    offer=$(timeout --foreground "$1" cat | head -c 65536 | tr -d '\0')
    printf %s "$offer" | grep -q '[^[:space:]]' || return 0
    read_invitation << END
$offer
END
    [ "$form" = 2 ] || fail "this invitation is from a cluster that kvd-setup init has not made"
    offered=$(printf '%s\n' "$invitation" | sed -n "s/^rotation $kind //p" | head -n 1)
}

# At the admin socket, so its token goes to nobody.
use_up_invitation() {
    [ -z "$invitation" ] || order ACL DELUSER "$name" > /dev/null
    invitation=''
}

is_fresh() { printf '%s\n' "$users" | grep -qxF -e "$name" && [ "$(echo "$name" | cut -d: -f3)" -gt "$(date +%s)" ]; }

take_new_key() {
    look # in a pipe, the invitation is made after this command has begun
    how="ssh root@$(marks | awk '{ print $2; exit }') kvd-setup invite | kvd-setup rotate $kind"
    [ -n "$invitation" ] || fail "$(marks | name_nodes) has begun a rotation. To get its new key, run: $how"
    is_fresh || fail "this invitation is used up, expired, withdrawn or from another cluster. Run: $how"
    [ "$role" != gateway ] || fail "this invitation is for a gateway, and this machine is a member. Run: $how"
    unpack "new-$kind-key" "$work/key"
    [ "$kind" != ca ] || unpack new-ca-cert "$work/cert"
    [ -s "$work/key" ] || fail "this invitation has no new key. It must come from a member that has it: $how"
    [ "$(kept_id "$work")" = "$rotation" ] || fail "this invitation is not a whole one, or is for another rotation. Run: $how"
    [ "$kind" != ca ] || why=$(try_on_node "$work/cert" "$work/key") ||
        fail "nothing is changed, because this invitation is not a whole one, or no certificate can be made: $why"
}

# ---- who is missing ----

say_down() { echo "  node $1 ($2) does not answer. Start it. If it is gone for good: kvcli remove $1"; }
say_invite() { echo "  on node $1 ($2), run: ssh root@$(uname -n) kvd-setup invite | kvd-setup rotate $kind"; }
say_again() { echo "  on node $1 ($2), run: kvd-setup rotate $kind"; }

say_missing() { # NODE HOST CONNECTED
    if [ "$3" != yes ]; then
        say_down "$@"
    elif has_mark "$1" '[01]'; then
        say_again "$@"
    else
        say_invite "$@"
    fi
}

without_new_secret() {
    members | while read -r node at _ connected proof; do
        [ "$node" = "$self" ] || [ "$proof" = yes ] || say_missing "$node" "$at" "$connected"
    done
}

signs_with_new_ca() { # HOST PORT
    "$programs/kvcli" -h "$1" -p "$2" --ca-fingerprint "$(fingerprints "$kept/cert" | head -n 1)" --timeout 3s ping 2>&1 < /dev/null |
        grep -q -e PONG -e NOAUTH
}

gateways_without_new_ca() {
    attached=$(gateways)
    are_all_gateways_listed || echo "  the status lists only some of the gateways, so the others cannot be checked"
    for user in $(printf '%s\n' "$users" | grep -x 'gateway:[A-Za-z0-9._:-]*'); do
        printf '%s\n' "$attached" | grep -qF ",user=$user," ||
            echo "  the gateway with the user $user is not connected, or is of 0.6.0. Start or upgrade it. If it is gone for good: kvcli ACL DELUSER $user"
    done
    wanted=$(fingerprints "$kept/cert" | head -n 1 | cut -c1-16)
    printf '%s\n' "$attached" | grep . | grep -v ",cas=[^,]*$wanted" | while read -r line; do
        case $line in
        *,cas=*) say_gateway "${line%%,*}" ;;
        *) echo "  the gateway ${line%%,*} does not tell which CAs it trusts. If it or its node is of 0.6.0, upgrade that" ;;
        esac
    done
}

say_gateway() { echo "  for the gateway $1, run here: kvd-setup invite --role gateway | ssh root@ITS-MACHINE kvd-setup rotate ca"; }

without_new_ca() {
    members | while read -r node at port connected _; do
        has_mark "$node" 1 || signs_with_new_ca "$at" "$port" || say_missing "$node" "$at" "$connected"
    done
    gateways_without_new_ca
}

with_old_certificate() {
    members | while read -r node at port connected _; do
        [ "$node" != "$self" ] || connected=yes
        signs_with_new_ca "$at" "$port" || say_missing "$node" "$at" "$connected"
    done
}

# Links and gateways take a moment to show a new key. A member that has yet to get it is not waited for.
nobody_is() { # FUNCTION
    give_up=$(($(date +%s) + 5))
    while :; do
        look
        missing=$($1) || fail "the members and gateways could not be checked"
        [ -n "$missing" ] || return 0
        case $missing in *'kvd-setup invite |'*) return 1 ;; esac
        [ "$(date +%s)" -lt $give_up ] || return 1
        sleep 0.5
    done
}

say_next() { # WHAT-IS-DONE
    say "$1. Next:
$missing
  then, on each member, run: kvd-setup rotate $kind"
}

# ---- the steps of a member ----

# CONFIG SET reads the files again. A signal would not tell whether the node has taken them.
load_secrets() { order CONFIG SET secret-file "$secret" old-secret-file "$(setting old-secret-file)" > /dev/null; }

load_ca() {
    order CONFIG SET tls-ca-cert-file "$ca_cert" > /dev/null
    reload_gateway
}

reload_gateway() { ! systemctl is-active --quiet kvd-gateway || systemctl reload kvd-gateway; }

advance_secret() {
    if ! is_in_use; then
        install_file "$secret" "$old_secret"
        set_setting old-secret-file "$old_secret"
        sync "$settings"
        install_file "$kept/key" "$secret"
    fi
    has_mark "$self" 1 || { load_secrets && mark 1; }
    use_up_invitation
    nobody_is without_new_secret || { say_next "this member has the new secret, and still accepts the old one" && return; }
    set_setting old-secret-file ''
    sync "$settings" /etc/kvd
    load_secrets
    rm -f "$old_secret"
    finish
}

trust_too() { # FILE
    has_all_of "$ca_cert" "$1" && return 0
    { cat "$ca_cert" && echo && cat "$1"; } > "$work/both"
    install_file "$work/both" "$ca_cert"
}

# The node signs with the CA that fits its key, so each step replaces one file.
advance_ca() {
    trust_too "$kept/cert"
    has_mark "$self" 1 || { load_ca && mark 1; }
    use_up_invitation
    if ! cmp -s "$kept/key" "$ca_key"; then
        [ -z "$has_begun" ] || say "first give $ca_cert, which now has both CAs, to all else that has a copy: direct clients, kvcli, Prometheus"
        if ! nobody_is without_new_ca || [ -n "$has_begun" ]; then
            say_next "this member trusts both CAs, and still signs with the old one"
            return
        fi
        install_file "$kept/key" "$ca_key"
    fi
    set -- "$(of_self host "$now")" "$(of_self port "$now")"
    signs_with_new_ca "$@" || load_ca
    wait_for signs_with_new_ca "$@" || fail "the node does not sign with the new CA: journalctl -u kvd says why"
    look
    missing=$(with_old_certificate)
    [ -z "$missing" ] || { say_next "this member signs with the new CA, and still trusts the old one" && return; }
    install_file "$kept/cert" "$ca_cert"
    load_ca
    finish
}

finish() {
    echo "$rotation" > "$kept.done"
    sync "$kept.done"
    mv "$kept" "$kept.part"
    say_finished
}

say_finished() {
    rm -rf "$kept.part"
    unmark
    missing=$(marks | while read -r node at _; do say_again "$node" "$at"; done | uniq)
    [ "$kind" != ca ] || [ -n "$missing" ] || missing=$(gateways_with_old_ca) # they refuse until all members have finished
    [ "$kind" = ca ] && old='old CA' || old='old secret'
    if [ -n "$missing" ]; then
        say "this member refuses the $old. Next:
$missing"
    else
        say "the rotation is finished: all members refuse the $old. To begin another one: kvd-setup rotate $kind --again"
    fi
}

gateways_with_old_ca() {
    current=$(fingerprints "$ca_cert" | cut -c1-16)
    gateways | while read -r line; do
        ! printf '%s\n' "$line" | sed -n 's/.*,cas=\([^,]*\),.*/\1/p' | tr + '\n' | grep -x '[0-9a-f]\{16\}' | grep -qvxF -e "$current" ||
            say_gateway "${line%%,*}"
    done
}

# ---- members ----

in_force() { order CONFIG GET "$1" | sed -n 2p; }

need_own_cluster() {
    [ -n "$(state)" ] || fail "no node runs on this machine. Run this on a member of a cluster that kvd-setup init has made"
    [ "$(setting tls-ca-key-file) $(setting tls-ca-cert-file) $(setting secret-file)" = "$ca_key $ca_cert $secret" ] ||
        fail "kvd-setup init has not made this cluster, or its settings were changed. Rotate by hand, as in the manual's page on security"
    leads_or_follows || fail "the cluster has no leader: kvcli status says why"
    look
}

# Else the files would not say which keys the node has.
need_keys_at_rest() {
    for option in secret-file old-secret-file tls-ca-cert-file tls-ca-key-file; do
        [ "$(in_force $option)" = "$(setting $option)" ] || fail "the node's $option is not that of $settings. Finish that change by hand first"
    done
    [ "$kind" != secret ] || [ -z "$(setting old-secret-file)" ] || ! members | grep -q ' old$' ||
        fail "some members still use the secret in $(setting old-secret-file). Finish that change by hand first"
}

begin_rotation() {
    if [ -n "$invitation" ]; then
        fail "no member has begun a rotation, so this invitation has no new key. To begin, run on one member: kvd-setup rotate $kind"
    fi
    [ "$kind" != ca ] || are_all_gateways_listed || fail "the status lists only some of the gateways, so nobody could check that all have a new CA"
    if [ "$kind" = ca ]; then make_new_ca; else make_secret; fi
    rotation=$(kept_id "$work") has_begun=yes
    # They would let a member join that misses the rotation, or fetches the new key from a node.
    for user in $(printf '%s\n' "$users" | grep -xE '(invitation|joining):(voter|standby)(:[0-9a-f]+){3}'); do
        order ACL DELUSER "$user" > /dev/null
        say "the invitation $user is withdrawn"
    done
}

is_given_key() { [ -z "$given_key" ] || cmp -s -- "$given_key" "$1"; }

rotate_on_member() {
    need_own_cluster
    # A node of 0.6.0 would say OK to CONFIG SET, and keep its old keys.
    runs_this_program kvd || fail "the node still runs the program from before the upgrade. Restart it first: kvd-setup start"
    finished=$(cat "$kept.done" 2> /dev/null || true)
    rotation=$(open_rotation) has_begun=''
    if [ -d "$kept" ] && own=$(kept_id "$kept") && { is_in_use || marks | grep -q "^$self .* $own "; }; then
        rotation=$own
        is_given_key "$kept/key" || fail "a rotation to another CA is under way. Finish it first: kvd-setup rotate ca"
        read_offer 3
        [ -z "$invitation" ] || [ "${offered:-$own}" = "$own" ] || fail "this invitation is for another rotation than the one that this member is in"
    elif [ -n "$finished" ] && { [ "$rotation" = "$finished" ] || [ -z "$rotation$again" ]; }; then
        is_given_key "$ca_key" || try_on_node "$ca_cert" "$given_key" > /dev/null || # who has joined since has it in another form
            fail "a rotation has been finished here. To begin another one, when all members are through: add --again"
        read_offer 3
        use_up_invitation
        [ -n "$rotation" ] || say "no key is changed now, because this member has finished a rotation before"
        say_finished
        return
    else
        [ -z "$rotation" ] || [ -z "$given_key" ] || fail "$(marks | name_nodes) has begun a rotation. Run this without --ca-cert and --ca-key"
        need_keys_at_rest
        if [ -n "$rotation" ]; then
            read_offer "$([ -t 0 ] && echo 0 || echo "$seconds_to_wait")"
            take_new_key
        else
            read_offer 3
            begin_rotation
        fi
        keep_new_key
    fi
    need_one_rotation
    "advance_$kind"
}

# ---- gateways ----

ask_known_cluster() { KVCLI_AUTH=$password "$programs/kvcli" -c "$nodes" --tls --cacert "$ca_cert" --user "$name" --timeout 15s --raw "$@"; }

# A new CA comes only in the invitation. What a node sends can only take CAs away.
rotate_on_gateway() {
    how="kvd-setup invite --role gateway | ssh root@$(uname -n) kvd-setup rotate ca"
    [ "$(written "$gateway_settings" tls-ca-cert-file)" = "$ca_cert" ] ||
        fail "kvd-setup join has not set up this gateway. Rotate by hand, as in the manual's page on security"
    [ -z "$given_key$again" ] || fail "a rotation begins on a member. Then run there: $how"
    read_offer "$([ -t 0 ] && echo 0 || echo "$seconds_to_wait")"
    [ -n "$invitation" ] || fail "a gateway needs an invitation for this. On a member, run: $how"
    [ "$role" = gateway ] || fail "this invitation is for a $role, and this machine has only a gateway. On a member, run: $how"
    if [ -n "$offered" ]; then
        unpack new-ca-cert "$work/cert"
        [ -s "$work/cert" ] || fail "this invitation has no new CA. It must come from a member that has it, and has not finished the rotation.
If this gateway has the new CA already, finish the rotation on the members first"
        [ "$(kept_id "$work")" = "$offered" ] || fail "this invitation is not a whole one. On a member, run: $how"
        has_all_of "$ca_cert" "$work/cert" || why=$(ask_known_cluster ACL CREDENTIAL ca-fingerprint 2>&1) ||
            fail "nothing is changed, because this gateway's cluster has not confirmed the invitation. $why"
        trust_too "$work/cert"
        next="this gateway trusts both CAs. Next, on each member, run: kvd-setup rotate ca"
    else
        why=$(ask_cluster ACL CREDENTIAL ca-cert 2>&1 > "$work/cert") || fail "nothing is changed, because the cluster has not confirmed the invitation. $why"
        has_all_of "$ca_cert" "$work/cert" || fail "this gateway does not know that cluster's CA. To move it there: kvd-setup join"
        has_all_of "$work/cert" "$ca_cert" || install_file "$work/cert" "$ca_cert"
        next="this gateway trusts only the CA that its cluster uses. Nothing is left to do here"
    fi
    reload_gateway
    ask_known_cluster ACL REDEEM "$name" > /dev/null 2>&1 || say "the invitation could not be withdrawn: kvcli ACL DELUSER $name"
    say "$next"
}

# ---- the command line ----

rotate() {
    kind=${1-} again='' offered=''
    case $kind in secret | ca | password) shift ;; *) usage ;; esac
    while [ $# -gt 0 ]; do
        case "$kind $1" in
        *' --again') again=yes ;;
        'ca --ca-cert='*) given_cert=${1#*=} ;;
        'ca --ca-key='*) given_key=${1#*=} ;;
        'ca --ca-cert') [ $# -gt 1 ] || usage; given_cert=$2; shift ;;
        'ca --ca-key') [ $# -gt 1 ] || usage; given_key=$2; shift ;;
        *) usage ;;
        esac
        shift
    done
    [ "${given_cert:+given}" = "${given_key:+given}" ] || fail "--ca-cert and --ca-key must each name a file"
    [ -d /etc/kvd ] || fail "kvd is not set up on this machine. Run this on a member of a cluster that kvd-setup init has made"
    exec 8< /etc/kvd
    flock -w "$seconds_to_wait" 8 || fail "another kvd-setup rotate runs on this machine"
    kept=$rotations/$kind work=/run/kvd-rotation
    rm -rf "$work"
    mkdir "$work"
    trap 'rm -rf "$work"' EXIT
    if [ -e "$gateway_settings" ] && [ ! -e "$ca_key" ]; then
        [ "$kind" = ca ] || fail "this machine has only a gateway, which does not know the $kind. Run this on a member"
        rotate_on_gateway
    elif [ "$kind" = password ]; then
        rotate_password
    else
        rotate_on_member
    fi
}
