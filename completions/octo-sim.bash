# bash completion for octo-sim
_octo_sim()
{
    local word=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD - 1]}
    COMPREPLY=()
    case $previous in
    --init)
        mapfile -t COMPREPLY < <(compgen -W 'server store client compose' -- "$word")
        return
        ;;
    --host)
        mapfile -t COMPREPLY < <(compgen -W 'kernel server any' -- "$word")
        return
        ;;
    --faults)
        mapfile -t COMPREPLY < <(compgen -W 'swarm none all disk' -- "$word")
        return
        ;;
    --nodes | --dump)
        mapfile -t COMPREPLY < <(compgen -W '1 2 3 4 5 6 7 8 9 10 11 12 13 14 15' -- "$word")
        return
        ;;
    --file-system)
        mapfile -t COMPREPLY < <(compgen -W 'posix sqlite atomic-sectors ext4 xfs btrfs any prefix' -- "$word")
        return
        ;;
    --scenario)
        mapfile -t COMPREPLY < <(compgen -W "$(octo-sim --list-scenarios 2>/dev/null |
            cut -d ' ' -f 1)" -- "$word"; compgen -f -X '!*.yaml' -- "$word")
        return
        ;;
    --trace | --html | --record | --replay | --verify | --pack | --known | --coverage | --history | --keep | --sweep)
        mapfile -t COMPREPLY < <(compgen -f -- "$word")
        return
        ;;
    --seed | --seeds | --jobs | --stall | --limit | --ops | --env | --branch | --near | --tries | --until | --exec | --gdb | --io-errors | --crash-cycles | --machine-memory)
        return
        ;;
    esac
    mapfile -t COMPREPLY < <(compgen -W '--seed --seeds --keep-going --jobs --schema --known --coverage --coverage-only --host --scenario --list-scenarios --env --nodes --ops --faults --io-errors
        --init --try --crash-cycles --machine-memory --file-system --unbounded --trace --html --record --replay --pack --verify --tries --no-search --near --strict --branch --until --exec --stacks --gdb --dump --history --keep --sweep --calls --memory-hash --cost --fail-on-warning --no-checkpoints --stall --limit --print-scenario --check-determinism --counters --json -q --quiet -h --help --version' -- "$word")
}
complete -o default -F _octo_sim octo-sim
