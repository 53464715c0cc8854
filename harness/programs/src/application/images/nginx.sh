set_up() {
    for hook in /docker-entrypoint.d/*.envsh; do
        # shellcheck source=/dev/null
        [ ! -x "$hook" ] || . "$hook"
    done
    render_templates
    for hook in /docker-entrypoint.d/*.sh; do
        [ ! -x "$hook" ] || "$hook"
    done
}

render_templates() {
    templates=${NGINX_ENVSUBST_TEMPLATE_DIR:-/etc/nginx/templates}
    suffix=${NGINX_ENVSUBST_TEMPLATE_SUFFIX:-.template}
    [ -d "$templates" ] || return 0
    find -L "$templates" -type f -name "*$suffix" | while read -r template; do
        output=${NGINX_ENVSUBST_OUTPUT_DIR:-/etc/nginx/conf.d}/${template#"$templates"/}
        mkdir -p "${output%/*}"
        substitute_variables <"$template" >"${output%"$suffix"}"
    done
}

# Replaces $NAME and ${NAME} if the environment defines NAME. The variables of nginx, such as $host, stay.
substitute_variables() {
    awk '{
        output = ""
        while (match($0, /[$]([A-Za-z_][A-Za-z0-9_]*|[{][A-Za-z_][A-Za-z0-9_]*[}])/)) {
            start = RSTART
            reference = name = substr($0, start, RLENGTH)
            gsub(/[${}]/, "", name)
            is_defined = (name in ENVIRON) && name ~ ENVIRON["NGINX_ENVSUBST_FILTER"]
            output = output substr($0, 1, start - 1) (is_defined ? ENVIRON[name] : reference)
            $0 = substr($0, start + length(reference))
        }
        print output $0
    }'
}
