# bash completion for octo-min
_octo_min()
{
    local word=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD - 1]}
    COMPREPLY=()
    case $previous in
    --host)
        mapfile -t COMPREPLY < <(compgen -W 'kernel server any' -- "$word")
        return
        ;;
    --file-system)
        mapfile -t COMPREPLY < <(compgen -W 'posix sqlite atomic-sectors ext4 xfs btrfs any prefix' -- "$word")
        return
        ;;
    --faults)
        mapfile -t COMPREPLY < <(compgen -W 'swarm none all disk' -- "$word")
        return
        ;;
    -o | --output | --html | --pack | --known)
        mapfile -t COMPREPLY < <(compgen -f -- "$word")
        return
        ;;
    --seed | --scenario | --nodes | --ops | --io-errors | --crash-cycles | --machine-memory | --jobs | --stall | --limit | --for)
        return
        ;;
    esac
    if [[ $word == -* ]]; then
        mapfile -t COMPREPLY < <(compgen -W '--seed --host --scenario --known --nodes --ops --faults --io-errors --crash-cycles --machine-memory --file-system --unbounded --html --pack --same-seed --jobs --for --no-checkpoints --stall --limit --json --version
            -o --output -q --quiet -h --help' -- "$word")
    else
        mapfile -t COMPREPLY < <(compgen -f -- "$word")
    fi
}
complete -F _octo_min octo-min
