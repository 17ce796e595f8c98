# machine.sh: the files and the services of this machine, and the node that runs on it. All other parts use this one.

say() { printf 'kvd-setup: %s\n' "$*" >&2; }
fail() { say "$*"; exit 1; }

ask() { "$programs/kvcli" -s "$data/admin.sock" --timeout 3s --raw "$@" | tr -d '\r'; }
order() { "$programs/kvcli" -s "$data/admin.sock" --timeout 15s --raw "$@" || fail "the node has not done this: $1 $2"; }
state() { ask RAFT STATUS 2>/dev/null || true; }           # nothing, while no node answers
of_state() { printf '%s\n' "$2" | sed -n "s/^$1://p"; }     # NAME STATE
of_self() { printf '%s\n' "$2" | sed -n "/,self=yes,/s/.*[:,]$1=\([^,]*\).*/\1/p"; }

setting() { "$programs/kvd" --config "$node_settings" --data "$data" --check-config 2>/dev/null | sed -n "s/^$1 = //p" | tr -d '"'; }

# As the file has it. This also works while kvd refuses the settings.
written() { # FILE NAME
    sed -n "s/^[[:blank:]]*$2[[:blank:]=][[:blank:]=]*//p" "$1" 2> /dev/null | tr -d '"\r' | sed 's/[[:blank:]]#.*//; s/[[:blank:]]*$//' | tail -n 1
}

has_gateway() { [ -n "$(written "$gateway_settings" nodes)" ]; }
is_only_gateway() { has_gateway && [ ! -e "$data/log" ] && [ -z "$(written "$node_settings" tls-ca-key-file)" ]; }
need_no_gateway() { ! is_only_gateway || fail "this machine has a gateway, and no node. Run this on a member of the cluster"; }

# In the place of the line that sets it, or that shows how.
set_setting() { # NAME VALUE; no VALUE: not set
    [ "$(written "$settings" "$1")" != "$2" ] || return 0
    line=$(grep -nE "^[[:blank:]]*$1[[:blank:]=]" "$settings" || grep -nE "^#$1[[:blank:]]" "$settings" || true)
    awk -v at="${line%%:*}" -v name="$1" -v value="$2" '
        NR != at { print; next }
        value != "" { printf "%-14s %s\n", name, value }
        value == "" { print (/^#/ ? "" : "#") $0 }
        END { if (at == "" && value != "") printf "%-14s %s\n", name, value }' "$settings" > "$settings.part"
    replace_file "$settings"
}

# A file that is as it should be stays untouched.
take_part() { # FILE
    if cmp -s "$1.part" "$1"; then
        rm -f "$1.part"
    else
        sync "$1.part"
        mv -f "$1.part" "$1"
        has_changed=yes
    fi
}

replace_file() { # that only root changes, and kvd reads
    chown root:kvd "$1.part"
    chmod 0640 "$1.part"
    take_part "$1"
}

install_file() { # FROM TO
    cat "$1" > "$2.part"
    replace_file "$2"
    sync /etc/kvd
}

# Whoever stops a node whose files were deleted has no data any more.
keep_last_copy() {
    systemctl is-active --quiet kvd 2>/dev/null || return 0
    [ ! -e "$data/log" ] || of_state damage "$(state)" | grep -q 'until it stops' || return 0
    fail "the files in $data were deleted or moved away. The node that runs has its data until it stops, so it is left alone.
Save the data (kvcli backup FILE). Then stop the node (systemctl stop kvd), and do this again"
}

was_removed() { [ "$(written "$node_settings" tls-ca-key-file)" = "$ca_key" ] && [ ! -e "$ca_key" ]; }

prepare() {
    keep_last_copy
    getent group kvd > /dev/null || groupadd --system kvd
    getent passwd kvd > /dev/null ||
        useradd --system --gid kvd --home-dir "$data" --no-create-home --shell /usr/sbin/nologin kvd
    [ "$(stat -c %G /etc/kvd 2> /dev/null)" = kvd ] || install -d -o root -g kvd -m 0750 /etc/kvd
    if [ ! -e "$secret" ]; then
        head -c 32 /dev/urandom | base64 > "$secret.part"
        replace_file "$secret"
    fi
    if [ ! -e "$settings" ]; then
        cat "$programs/../share/kvd/kvd.conf" > "$settings.part"
        replace_file "$settings"
    fi
    update_login
}

restart() { # [UNIT]
    unit=${1:-kvd}
    systemctl daemon-reload # the unit may be another one since `make install`
    systemctl enable --quiet "$unit"
    systemctl restart "$unit" || fail "$unit does not start: journalctl -u $unit says why"
}

main_process() { systemctl show "$1" --property=MainPID --value 2> /dev/null || echo 0; }

# False after an upgrade, until the restart.
runs_this_program() { # UNIT
    [ "$(stat -L -c %d:%i "/proc/$(main_process "$1")/exe" 2> /dev/null)" = "$(stat -L -c %d:%i "$programs/kvd")" ]
}

keep_running() { # UNIT
    if systemctl is-active --quiet "$1" && runs_this_program "$1"; then
        systemctl is-enabled --quiet "$1" || systemctl enable --quiet "$1"
    else
        restart "$1"
    fi
}

# A unit that cannot open its port tries for ever. It would take the port when its owner restarts.
need_free_port() { # UNIT PORT WHAT-TO-DO [loopback]
    sockets=$(cat /proc/net/tcp /proc/net/tcp6 2> /dev/null | awk -v port="$(printf %04X "$2")" -v where="${4-}" '
        $4 == "0A" && split($2, at, ":") == 2 && at[2] == port &&
            (where == "" || at[1] ~ /^(0+|(0+FFFF0000)?0100007F)$/) { print $10 }')
    for socket in $sockets; do
        find "/proc/$(main_process "$1")/fd" -lname "socket:\\[$socket\\]" 2> /dev/null | grep -q . ||
            fail "nothing is changed, because another program listens on port $2. $3"
    done
}

need_node_ports() { # PORT...
    for port; do need_free_port kvd "$port" "A node needs that port"; done
}

# Until keep_changes, a failure puts the files and the unit back as they are now.
begin_changes() { # UNIT
    former_unit=$1 former_state=$(systemctl is-active "$1" || true):$(systemctl is-enabled "$1" 2> /dev/null || true)
    former_process=$(main_process "$1")
    former_files=$(mktemp -d -p /run)
    [ ! -d /etc/kvd ] || cp -a /etc/kvd "$former_files"
}

keep_changes() {
    rm -rf "$former_files"
    former_files=''
}

undo_changes() {
    [ -n "$former_files" ] || return 0
    [ "$(main_process "$former_unit")" = "$former_process" ] && [ "$former_process" != 0 ] || systemctl stop "$former_unit" || true
    [ "${former_state#*:}" = enabled ] || systemctl disable --quiet "$former_unit" || true
    for file in "$node_settings" "$gateway_settings" "$gateway_password" "$secret" "$old_secret" "$ca_cert" "$ca_key"; do
        if [ ! -e "$former_files/kvd/${file##*/}" ]; then
            rm -f "$file"
        elif ! cmp -s "$former_files/kvd/${file##*/}" "$file"; then
            cp -a "$former_files/kvd/${file##*/}" "$file"
        fi
    done
    if ! diff -r "$former_files/kvd/${rotations##*/}" "$rotations" > /dev/null 2>&1; then
        rm -rf "$rotations"
        [ ! -d "$former_files/kvd/${rotations##*/}" ] || cp -a "$former_files/kvd/${rotations##*/}" "$rotations"
    fi
    [ ! -e "$former_files/members" ] || mv -fT "$former_files/members" "$gateway_members"
    [ -d "$former_files/kvd" ] || rmdir /etc/kvd 2> /dev/null || true
    systemctl reset-failed "$former_unit" 2> /dev/null || true
    [ "${former_state%:*}" != active ] || systemctl start "$former_unit" || true
    keep_changes
}

# The address by which other machines find this one, with brackets if it needs them.
own_host() {
    host=${1:-$(hostname -I | cut -d' ' -f1)}
    case $host in
    '') fail "this machine has no address in a network: name one" ;;
    *[!A-Za-z0-9.:_-]*) fail "'$host' is no name and no address" ;;
    127.* | ::1 | localhost) fail "only this machine finds itself at $host: name its address in the network" ;;
    *:*) echo "[$host]" ;;
    *) echo "$host" ;;
    esac
}

everywhere() { # HOST PORT: a setting that listens on all interfaces
    if [ "${1#\[}" = "$1" ] && { getent ahostsv4 "$1" || ! getent ahostsv6 "$1"; } > /dev/null; then
        echo "0.0.0.0:$2@$1:$2"
    else
        echo "[::]:$2@$1:$2"
    fi
}

# Both ports refuse strangers: clients by protected-mode until users need passwords, nodes by the secret.
open_to_network() { # HOST
    set_setting bus-listen "$(everywhere "$1" $bus_port)"
    [ "$(setting listen)" != "127.0.0.1:$client_port" ] || set_setting listen "$(everywhere "$1" $client_port)"
}

wait_for() { # COMMAND...: until it succeeds
    left=$((seconds_to_wait * 5))
    until "$@"; do
        left=$((left - 1))
        [ $left -gt 0 ] || return 1
        sleep 0.2
    done
}

leads_or_follows() { [ "$(of_state leader_id "$(state)")" -gt 0 ] 2>/dev/null; }

need_cluster() {
    need_no_gateway
    ! leads_or_follows || return 0
    ! was_removed || fail "the node of this machine was removed from its cluster. Run this on a member"
    [ -z "$(state)" ] || fail "the node of this machine knows no leader: kvcli -s $data/admin.sock status"
    [ ! -e "$data/log" ] || fail "the node of this machine does not run: systemctl start kvd"
    fail "there is no node here. Run this on a member. Or, to make a new cluster: kvd-setup init"
}

# Without brackets.
is_announced() { [ "$(of_self bus_host "$2")" = "$(echo "$1" | tr -d '[]')" ]; } # HOST STATE

start() {
    if is_only_gateway; then
        keep_running kvd-gateway
        return
    fi
    ! was_removed || fail "the node of this machine was removed from its cluster. To come back: empty $data, and join again"
    prepare
    if systemctl is-active --quiet kvd && ! runs_this_program kvd; then
        "$programs/kvd" --config "$node_settings" --data "$data" --check-config > /dev/null ||
            fail "the new kvd refuses the settings, so the old one goes on. Correct them, and do this again"
    fi
    keep_running kvd
    ! systemctl is-active --quiet kvd-gateway || runs_this_program kvd-gateway || systemctl restart kvd-gateway
    wait_for leads_or_follows || fail "kvd runs, but finds no leader: journalctl -u kvd says why"
}

addresses() { # PREFIX STATE: of all members, with commas
    printf '%s\n' "$2" | sed -n "s/^member_.*[:,]$1host=\([^,][^,]*\),$1port=\([0-9]*\).*/\1 \2/p" |
        awk '{ printf("%s%s:%s", (NR > 1 ? "," : ""), ($1 ~ /:/ ? "[" $1 "]" : $1), $2) }'
}

# Whether a list of members must be written anew: it names no member but this one, or one that has left. That it lacks a newcomer is
# no reason, or a repeated `invite | join` would change this machine.
is_outdated() { # LIST PREFIX STATE
    case $1 in
    '' | "$(addresses "$2" "$(printf '%s\n' "$3" | grep ,self=yes,)")") return 0 ;;
    esac
    echo "$1" | tr , '\n' | grep -qvxF -e "$(addresses "$2" "$3" | tr , '\n')"
}

# A single node begins to listen at the host that its new settings have.
announce() { # HOST
    restart
    wait_for leads_or_follows || fail "kvd does not come back: journalctl -u kvd says why"
    order --json address "$(of_state node_id "$(state)")" "$1:$bus_port" > /dev/null
}

# Findings stop nothing: a first try may well run on a laptop.
check_machine() { "$programs/kvd" check --config "$settings" --data "$data" >&2 || true; }

new_password() { od -An -N24 -tx1 /dev/urandom | tr -d ' \n'; }
hash_of() { printf '#%s' "$(printf %s "$1" | sha256sum | cut -c1-64)"; } # printf is no process, so ps shows no password

has_own_ca() { [ -n "$(setting tls-ca-key-file)" ]; }

# Prints why a node could not sign its certificate with them.
try_ca() { # CERTIFICATE KEY [SETTING...]
    tried_cert=$1 tried_key=$2
    shift 2
    said=$("$programs/kvd" --check-config --tls-ca-cert-file "$tried_cert" --tls-ca-key-file "$tried_key" "$@" 2>&1 > /dev/null) &&
        ! printf %s "$said" | grep -q 'certificate-is-' && return 0
    printf '%s\n' "$said"
    return 1
}

# Fails if this machine does not have it.
admin_password() { sed -n 's/^export KVCLI_AUTH=//p' "$login" 2> /dev/null | tr -d "\r\"'" | grep .; }

# A copy of the login outlives the machines that it lists. So on a member, it asks the node for the present ones.
update_login() { # [STATE]
    [ -e "$login" ] || return 0
    asks="KVCLI_CLUSTER=\$(kvd-setup nodes 2> /dev/null || echo \"\$KVCLI_CLUSTER\")"
    cp -p "$login" "$login.part"
    grep -qF 'kvd-setup nodes' "$login" || printf '%s\n' "$(cat "$login")" "$asks" > "$login.part"
    if [ -n "${1-}" ] && is_outdated "$(written "$login" 'export KVCLI_CLUSTER')" '' "$1"; then
        sed -i "s|^\(export KVCLI_CLUSTER=\).*|\1\"$(addresses '' "$1")\"|" "$login.part"
    fi
    take_part "$login"
}

print_nodes() { has_own_ca && addresses '' "$(state)" | grep .; }

# No port is left without TLS.
open_with_tls() { # HOST
    set_setting listen ''
    set_setting bus-listen "$(everywhere "$1" $bus_port)"
    set_setting tls-listen "$(everywhere "$1" $tls_port)"
    set_setting tls-http-listen "$(everywhere "$1" $http_port)"
    set_setting tls-cert-file ''
    set_setting tls-key-file ''
    set_setting tls-ca-cert-file "$ca_cert"
    set_setting tls-ca-key-file "$ca_key"
    set_setting tls-cert-lifetime "$lifetime"
    set_setting tls-auth-clients no
    set_setting tls-replication yes
    set_setting secret-file "$secret"
    set_setting protected-mode yes
}

# Without these keys, a machine that was removed can make no certificate, and needs an invitation to come back.
forget_keys() {
    if [ "${EXIT_STATUS-}" = 4 ] && [ "$(setting tls-ca-key-file)" = "$ca_key" ] &&
        [ "$(systemctl show kvd --property=StatusText --value)" = 'removed from the cluster' ]; then
        rm -f "$ca_key" "$secret"
        forget_rotation
        systemctl disable --quiet --no-reload kvd
        say "this node was removed from its cluster, so $ca_key and $secret are deleted"
        [ ! -e "$login" ] || say "$login still has the administrator's password: move it to another machine"
    fi
}
