# password.sh: a new password for the administrator. rotate.sh reads the command line, and holds the lock.

# In admin.env, so that each copy has it.
rotated_note='# kvd-setup rotate has made this password.'

hashes_of_default() { order ACL LIST | grep '^user default ' | tr ' ' '\n' | grep '^#' || true; }

# Both passwords work until admin.env has the new one. $kept has the old one's hash, and the new one.
rotate_password() {
    need_own_cluster
    current=$(admin_password) || fail "this machine does not have the administrator's password. Run this on a member that has $login"
    [ -z "$(setting requirepass)" ] || fail "requirepass is set in $settings. Rotate by hand, as in the manual's page on security"
    if [ ! -e "$kept" ]; then
        hashes_of_default | grep -qxF -e "$(hash_of "$current")" ||
            fail "the password in $login is not valid any more. Copy that file from the machine where it was changed"
        if grep -qF "$rotated_note" "$login" && [ -z "$again" ]; then
            say "the password has been changed. To change it once more: kvd-setup rotate password --again"
            return
        fi
        install -d -m 0700 "$rotations"
        echo "$(hash_of "$current") $(new_password)" > "$kept.part"
        sync "$kept.part"
        mv "$kept.part" "$kept"
        sync "$rotations"
    fi
    read -r old_hash password < "$kept"
    order ACL SETUSER default "$(hash_of "$password")" > /dev/null
    cp -p "$login" "$login.part"
    { grep -v -e '^export KVCLI_AUTH=' -e "^$rotated_note" "$login" || true; printf '%s\n' "$rotated_note" "export KVCLI_AUTH=$password"; } > "$login.part"
    sync "$login.part"
    mv -f "$login.part" "$login"
    sync /etc/kvd
    hashes=$(order ACL LIST)
    case $(printf '%s\n' "$hashes" | grep '^user default ') in
    *"$old_hash"*) order ACL SETUSER default "!${old_hash#?}" > /dev/null ;;
    esac
    rm -f "$kept"
    say_who_has_old_password
}

say_who_has_old_password() {
    say "the old password is refused, and the new one is in $login. For kvcli, run: . $login"
    others=$(members | grep -v "^$self " | name_nodes)
    say "replace each copy of that file: the one that you keep${others:+, and any on $others}"
    [ "$current" = "$password" ] || printf '%s\n' "$current" | grep -rlFf - /etc/kvd | while read -r file; do
        say "$file still has the old password"
    done
    [ "$(hashes_of_default | wc -l)" = 1 ] || say "the user default has other passwords too, which still work: kvcli ACL GETUSER default"
}
