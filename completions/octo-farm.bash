# bash completion for octo-farm
_octo_farm()
{
    local word=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD - 1]}
    COMPREPLY=()
    case $previous in
    --host)
        mapfile -t COMPREPLY < <(compgen -W 'kernel server any' -- "$word")
        return
        ;;
    --db | --baseline | --known | --coverage | --plans | --markdown | --ndjson | --junit | --pairs | --html | report | merge)
        mapfile -t COMPREPLY < <(compgen -f -- "$word")
        return
        ;;
    --scenario)
        mapfile -t COMPREPLY < <(compgen -W 'all' -- "$word")
        return
        ;;
    --seeds | --for | --shard | --jobs | --stall | --limit | --budget | --memory)
        return
        ;;
    esac
    mapfile -t COMPREPLY < <(compgen -W 'report merge --host --scenario --seeds --for --shard --jobs
        --budget --memory --fail-on-warning --no-checkpoints --stall --limit --db --mended --ndjson --junit --pairs --html --pictures --baseline --require-complete
        --known --coverage --coverage-only --plans --markdown --relative-paths --counters --list-scenarios -q --quiet -h --help --version' -- "$word")
}
complete -F _octo_farm octo-farm
