namespace Weir.Bench.Samples;

/// <summary>The same job for each program: a scrape every 2 s, three optional rules, and remote write.</summary>
internal sealed record ScrapeJob(IReadOnlyList<string> Targets, bool HasRules)
{
    private const string YamlRules =
        """
            metric_relabel_configs:
              - source_labels: [__name__]
                regex: go_.*
                action: drop
              - source_labels: [instance]
                regex: (.+):\d+
                target_label: host
              - regex: code
                action: labeldrop
        """;

    /// <param name="guard">A <c>series_guard</c> block, or "".</param>
    public string ForWeir(Uri sink, string guard = "") =>
        $$"""
        prometheus.scrape "bench" {
        	targets         = [{{string.Join(", ", Targets.Select(target => $"{{ __address__ = \"{target}\" }}"))}}]
        	forward_to      = [prometheus.{{(HasRules ? "relabel" : "remote_write")}}.bench.receiver]
        	scrape_interval = "2s"
        	scrape_timeout  = "2s"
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

    public string ForPrometheus(Uri sink) => $"{ForVmagent()}remote_write:\n  - url: {sink}\n";

    public string ForVmagent() =>
        $$"""
        scrape_configs:
          - job_name: bench
            scrape_interval: 2s
            scrape_timeout: 2s
            static_configs:
              - targets: [{{string.Join(", ", Targets.Select(target => $"'{target}'"))}}]
        {{(HasRules ? YamlRules : "")}}

        """;
}
