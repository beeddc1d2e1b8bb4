namespace Weir.Bench.Samples;

/// <summary>The same job for Weir and for Prometheus: a scrape a second, three rules, remote write.</summary>
internal sealed record ScrapeJob(IReadOnlyList<string> Targets)
{
    /// <param name="guard">A <c>series_guard</c> block, or "".</param>
    public string ForWeir(Uri sink, string guard = "") =>
        $$"""
        prometheus.scrape "bench" {
        	targets         = [{{string.Join(", ", Targets.Select(target => $"{{ __address__ = \"{target}\" }}"))}}]
        	forward_to      = [prometheus.relabel.bench.receiver]
        	scrape_interval = "1s"
        	scrape_timeout  = "1s"
        }

        prometheus.relabel "bench" {
        	forward_to = [prometheus.remote_write.bench.receiver]

        	rule {
        		source_labels = ["__name__"]
        		regex         = "go_.*"
        		action        = "drop"
        	}

        	rule {
        		source_labels = ["instance"]
        		regex         = "(.+):\\d+"
        		target_label  = "host"
        	}

        	rule {
        		regex  = "code"
        		action = "labeldrop"
        	}
        }

        prometheus.remote_write "bench" {
        	{{guard}}
        	endpoint {
        		url = "{{sink}}"
        	}
        }

        """;

    public string ForPrometheus(Uri sink) =>
        $$"""
        scrape_configs:
          - job_name: bench
            scrape_interval: 1s
            scrape_timeout: 1s
            static_configs:
              - targets: [{{string.Join(", ", Targets.Select(target => $"'{target}'"))}}]
            metric_relabel_configs:
              - source_labels: [__name__]
                regex: go_.*
                action: drop
              - source_labels: [instance]
                regex: (.+):\d+
                target_label: host
              - regex: code
                action: labeldrop
        remote_write:
          - url: {{sink}}

        """;
}
