# The manual as a site with search: see "The documentation site" in docs/contributing/releases.md.
site_name: Weir
site_dir: artifacts/site
strict: true
use_directory_urls: false # reference/components.md and the folder of that name would share one URL
hooks: [deploy/site/hooks.py]
extra_css: [site.css]
extra:
  generator: false
  # The search does not know plurals or synonyms, and ranks any heading above a page. These words put a page first.
  keywords:
    alerts.md: [alert, notification]
    errors.md: [error, exception]
    levels.md: [level, multiline]
    patterns.md: [pattern, noisy]
    tenants.md: [tenant, X-Scope-OrgID]

theme:
  name: material
  custom_dir: deploy/site/theme
  font: false # the theme would load its fonts from another host
  logo: icon.svg
  favicon: icon.svg
  features: [navigation.tabs, navigation.top, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: teal
      toggle: {icon: material/weather-night, name: Use dark colours}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: teal
      toggle: {icon: material/weather-sunny, name: Use light colours}

markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - sane_lists
  - toc: {permalink: true}

nav:
  - Start:
      - Contents: README.md
      - What Weir is: project/README.md
      - compose.md
      - systemd.md
      - kubernetes.md
      - first-hour.md
      - install.md
      - coming-from/promtail.md
      - coming-from/promtail-chart.md
      - coming-from/alloy.md
      - coming-from/fluent-bit-and-vector.md
      - glossary.md
      - project/CHANGELOG.md
  - Logs and alerts:
      - services.md
      - workloads.md
      - search.md
      - levels.md
      - errors.md
      - patterns.md
      - web-ui.md
      - share-the-web-ui.md
      - alerts.md
      - Telegram, Teams and PagerDuty: alert-webhooks.md
  - Operate:
      - syslog.md
      - Send data:
          - grafana-cloud.md
          - tenants.md
          - routes.md
          - delivery-guarantees.md
          - backlogs.md
      - reduce-your-bill.md
      - Deploy:
          - operations.md
          - upgrades.md
          - Kustomize: project/deploy/kubernetes/README.md
          - Ansible: project/deploy/ansible/README.md
          - security.md
          - memory.md
          - performance.md
          - uninstall.md
      - Run a fleet:
          - reference/cluster.md
          - high-availability.md
          - hosts.md
          - fleet-configuration.md
          - config-plan.md
          - tokens.md
          - reference/rabbitmq.md
  - Troubleshoot:
      - troubleshooting.md
      - reference/problems.md
      - health.md
      - runbook.md
      - reference/ledger.md
      - reference/monitoring.md
  - Reference:
      - reference/components/README.md
      - Rules for all components: reference/components.md
      - reference/built-in-configuration.md
      - reference/command-line.md
      - reference/environment.md
      - reference/api.md
      - reference/helm.md
      - reference/config-doctor.md
      - reference/pipeline-tests.md
      - reference/rollouts.md
      - Services, errors and alerts:
          - reference/services.md
          - reference/host-checks.md
          - reference/workloads.md
          - reference/errors.md
          - reference/alerts.md
          - reference/alert-rules.md
      - Logs:
          - Files: reference/files.md
          - reference/components/loki.source.syslog.md
          - reference/components/loki.source.api.md
          - reference/templates.md
          - reference/components/loki.secretfilter.md
          - reference/components/loki.write.md
          - reference/answers.md
          - reference/dead-letters.md
          - TLS, proxies and timeouts: reference/connections.md
      - Metrics:
          - reference/components/prometheus.scrape.md
          - reference/prometheus-operator.md
          - reference/exporters.md
          - reference/components/prometheus.remote_write.md
      - reference/opentelemetry.md
      - reference/ottl.md
  - Contribute:
      - project/CONTRIBUTING.md
      - contributing/extending.md
      - contributing/testing.md
      - contributing/releases.md
      - project/ARCHITECTURE.md
      - decisions/README.md
      - formats/README.md
      - project/bench/README.md
