# The configuration that a server and a cluster node have in common.
. "/opt/bitnami/scripts/$BITNAMI_APP_NAME-env.sh"

# The last line with a directive wins.
redis_conf_set() { printf '\n%s %s' "$1" "${2:-\"\"}" >>"$REDIS_CONF_FILE"; }

redis_configure_default() {
    require_password REDIS_PASSWORD
    if [[ -f "$REDIS_MOUNTED_CONF_DIR/redis.conf" ]]; then
        cp "$REDIS_MOUNTED_CONF_DIR/redis.conf" "$REDIS_CONF_FILE"
        return
    fi
    if [[ ! -f "$REDIS_CONF_FILE" ]]; then
        redis_conf_set dir "$REDIS_DATA_DIR"
        redis_conf_set save ""
        if [[ "$BITNAMI_APP_NAME" = *-cluster ]]; then redis_conf_set cluster-enabled yes; fi
    fi
    redis_conf_set port "$REDIS_PORT_NUMBER"
    redis_conf_set appendonly "${REDIS_AOF_ENABLED:-yes}"
    if is_boolean_yes "${REDIS_RDB_POLICY_DISABLED:-}"; then redis_conf_set save ""; fi
    for policy in ${REDIS_RDB_POLICY:-}; do redis_conf_set save "${policy/\#/ }"; done
    if ! is_boolean_yes "${REDIS_ALLOW_REMOTE_CONNECTIONS:-yes}"; then redis_conf_set bind 127.0.0.1; else redis_conf_set bind 0.0.0.0; fi
    if is_boolean_yes "${REDIS_TLS_ENABLED:-}"; then redis_conf_set tls-port "${REDIS_TLS_PORT_NUMBER:-6379}"; fi
    if [[ -n "$REDIS_PASSWORD" ]]; then
        redis_conf_set requirepass "\"$REDIS_PASSWORD\""
    else
        redis_conf_set protected-mode no
    fi
    local names="${REDIS_DISABLE_COMMANDS:-}"
    for name in ${names//,/ }; do
        grep -q "^rename-command $name " "$REDIS_CONF_FILE" || redis_conf_set "rename-command $name" ""
    done
    if [[ -n "${REDIS_ACLFILE:-}" ]]; then redis_conf_set aclfile "$REDIS_ACLFILE"; fi
    local overrides="${REDIS_OVERRIDES_FILE:-$REDIS_MOUNTED_CONF_DIR/overrides.conf}"
    if [[ -f "$overrides" ]]; then redis_conf_set include "$overrides"; fi
}
