#!/bin/bash
# Checks the alert rules with promtool, and has a Prometheus ask a silo, rum-kvs and rum-s3 with them: every query of the dashboard must be understood, and those about silos find something.
set -euo pipefail
cd "$(dirname "$0")/../k8s/monitoring"
promtool check rules rules.yaml
promtool test rules rules-test.yaml
# Not in /tmp, where programs meet their silo.
place=$(mktemp -d -p /var/tmp)
trap 'rm -rf "$place"' EXIT
cat > "$place/prometheus.yml" << YAML
global: { scrape_interval: 1s, evaluation_interval: 1s }
rule_files: [$PWD/rules.yaml]
scrape_configs:
  - job_name: rum
    static_configs:
      - targets: ["127.0.0.1:7480", "127.0.0.1:6459", "127.0.0.1:9080"]
YAML
jq -r '.panels[].targets[]?.expr' dashboard.json | sed 's/\$__rate_interval/10s/g' > "$place/queries"
cat > "$place/try.sh" << 'TRY'
set -euo pipefail
bin=$1
cd "$2"
ip link set lo up
mount -t tmpfs tmp /tmp
"$bin/rum" silo run --dev --memory 512M > silo.log 2>&1 &
curl -s --retry 100 --retry-delay 1 --retry-all-errors -f http://127.0.0.1:7480/health/ready
"$bin/rum-kvs" --memory 64M 2> kvs.log &
"$bin/rum-s3" > s3.log 2>&1 &
prometheus --config.file=prometheus.yml --storage.tsdb.path=data --web.listen-address=127.0.0.1:9090 2> prometheus.log &
ask() { curl -s -G "http://127.0.0.1:9090/api/v1/$1" "${@:2}"; }
ready() { [ "$(ask query --data-urlencode 'query=count(rum_silo_ready + rum_silo_pages_read_total offset 10s or rum_kvs_ready == 1 or rum_s3_ready == 1)' | jq -r '.data.result[0].value[1]' 2> /dev/null)" = 3 ]; }
for _ in $(seq 240); do ready && break || sleep 0.5; done
ready || { cat ./*.log >&2; exit 1; }
wrong=0
while read -r query; do
    answer=$(ask query --data-urlencode "query=$query")
    found=$(jq -r 'if .status == "success" then (.data.result | length) else .error end' <<< "$answer")
    # What comes and goes needn't be there.
    [[ $found =~ ^[1-9] || ( $found = 0 && $query = *'> 0' ) ]] || { echo "$query: $found" >&2; wrong=1; }
done < queries
ask rules | jq -r '.data.groups[].rules[] | select(.health != "ok") | "\(.name): \(.health) \(.lastError)"' > rules.log
[ ! -s rules.log ] || { cat rules.log >&2; wrong=1; }
ask alerts | jq -r '.data.alerts[] | "an alert about nothing: \(.labels.alertname)"' > alerts.log
[ ! -s alerts.log ] || { cat alerts.log >&2; wrong=1; }
echo "$(wc -l < queries) dashboard queries and all rules were evaluated"
exit $wrong
TRY
# A network of its own, in which nothing but a loopback is.
unshare --net --mount --pid --fork --mount-proc --kill-child bash "$place/try.sh" "$(cd ../../out/bin && pwd)" "$place"
