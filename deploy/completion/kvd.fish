# Completion of kvd, kvcli and kvd-setup for fish.

# __kvd_option PROGRAM NAME VALUE KIND HELP
function __kvd_option
    set -l form -l (string replace -r '^--?' '' -- $argv[2])
    string match -q -- '--*' $argv[2]; or set form[1] -s
    switch "$argv[3]/$argv[4]"
        case /
        case '*/file'
            set -a form -r -F
        case '*/directory'
            set -a form -x -a '(__fish_complete_directories)'
        case '*/host'
            set -a form -x -a '(string split , -- $KVCLI_CLUSTER)'
        case '*'
            set -a form -x -a $argv[4]
    end
    complete -c $argv[1] $form -d $argv[5]
end

# The word that stands before the one that is typed, if it is the first.
function __kvd_behind
    set -l words (commandline -opc)
    test (count $words) -ge 2; and test "$words[-1]" = $argv[1]
end

complete -c kvd -c kvcli -c kvd-setup -f
@kvd@ __kvd_option kvd {name} '{value}' '{kind}' '{help}'
@kvcli@ __kvd_option kvcli {name} '{value}' '{kind}' '{help}'
@offline@ complete -c kvd -n __fish_use_subcommand -a {name} -d '{help}'
@command@ complete -c kvcli -n __fish_use_subcommand -a {name} -d '{help}'
@subcommand@ complete -c kvcli -n '__kvd_behind {command}' -a {name} -d '{help}'
@command@ complete -c kvcli -n '__kvd_behind help' -a {name} -d '{help}'
complete -c kvd -n '__kvd_behind restore' -F
complete -c kvd -n '__kvd_behind salvage' -F
complete -c kvcli -n '__kvd_behind archive; or __kvd_behind backup; or __kvd_behind backups; or __kvd_behind verify; or __kvd_behind import; or __kvd_behind export; or __kvd_behind diff; or __kvd_behind pull; or __kvd_behind upload' -F
complete -c kvd-setup -n __fish_use_subcommand -a start -d 'run a node on this machine'
complete -c kvd-setup -n __fish_use_subcommand -a invite -d 'let another machine join the cluster'
complete -c kvd-setup -n __fish_use_subcommand -a join -d 'join the cluster that has invited this machine'
complete -c kvd-setup -n __fish_use_subcommand -a rotate -d 'change the secret, the CA or the password'
complete -c kvd-setup -n __fish_use_subcommand -a init -d 'make a secure cluster'
complete -c kvd-setup -n __fish_use_subcommand -a user -d 'give an application a user'
