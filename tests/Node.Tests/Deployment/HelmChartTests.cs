using Weir.Node.Application.Checking.Doctor;
using Weir.Node.Operate.Configuration;
using Weir.Node.Tests.OperatingSystem.Terminal;

namespace Weir.Node.Tests.Deployment;

/// <summary>What the Helm chart k8s-monitoring asks of an agent for telemetry of applications.</summary>
public sealed class HelmChartTests : CommandTrial
{
    private const string Configuration = """
        declare "application_observability" {
          argument "metrics_destinations" {
            comment = "Who gets metrics"
          }
          argument "logs_destinations" { }
          argument "traces_destinations" { }

          otelcol.receiver.otlp "receiver" {
            grpc {
              endpoint              = "0.0.0.0:4317"
              include_metadata      = false
              max_recv_msg_size     = "4MiB"
              read_buffer_size      = "512KiB"
              write_buffer_size     = "32KiB"
            }
            http {
              endpoint              = "0.0.0.0:4318"
              include_metadata      = false
              max_request_body_size = "20MiB"
            }
            debug_metrics {
              disable_high_cardinality_metrics = true
            }
            output {
              metrics = [otelcol.processor.resourcedetection.default.input]
              logs    = [otelcol.processor.resourcedetection.default.input]
              traces  = [otelcol.processor.resourcedetection.default.input]
            }
          }

          otelcol.processor.resourcedetection "default" {
            detectors = ["env", "system"]
            override  = true
            system {
              hostname_sources = ["os"]
            }
            output {
              metrics = [otelcol.processor.k8sattributes.default.input]
              logs    = [otelcol.processor.k8sattributes.default.input]
              traces  = [otelcol.processor.k8sattributes.default.input]
            }
          }

          otelcol.processor.k8sattributes "default" {
            passthrough = false
            extract {
              metadata = ["k8s.namespace.name", "k8s.pod.name", "k8s.deployment.name", "k8s.statefulset.name",
                "k8s.daemonset.name", "k8s.cronjob.name", "k8s.job.name", "k8s.node.name", "k8s.pod.uid",
                "k8s.pod.start_time"]
              label {
                from      = "pod"
                key_regex = "app.kubernetes.io/(.*)"
                tag_name  = "$1"
              }
              annotation {
                key = "team"
              }
            }
            filter {
              node = constants.hostname
            }
            pod_association {
              source {
                from = "resource_attribute"
                name = "k8s.pod.ip"
              }
            }
            pod_association {
              source {
                from = "resource_attribute"
                name = "k8s.pod.uid"
              }
            }
            pod_association {
              source {
                from = "connection"
              }
            }
            output {
              metrics = [otelcol.processor.transform.default.input]
              logs    = [otelcol.processor.transform.default.input]
              traces  = [otelcol.processor.transform.default.input, otelcol.connector.host_info.default.input]
            }
          }

          otelcol.connector.host_info "default" {
            host_identifiers = ["k8s.node.name"]
            output {
              metrics = [otelcol.processor.batch.default.input]
            }
          }

          otelcol.processor.transform "default" {
            error_mode = "ignore"
            log_statements {
              context    = "resource"
              statements = [
                "set(attributes[\"pod\"], attributes[\"k8s.pod.name\"])",
                "set(attributes[\"loki.resource.labels\"], \"cluster, namespace, job, pod\")",
              ]
            }
            trace_statements {
              context    = "span"
              statements = ["set_semconv_span_name(\"1.37.0\", \"original_span_name\")"]
            }
            output {
              metrics = [otelcol.processor.batch.default.input]
              logs    = [otelcol.processor.batch.default.input]
              traces  = [otelcol.processor.batch.default.input]
            }
          }

          otelcol.processor.batch "default" {
            send_batch_size     = 8192
            send_batch_max_size = 0
            timeout             = "2s"
            output {
              metrics = argument.metrics_destinations.value
              logs    = argument.logs_destinations.value
              traces  = argument.traces_destinations.value
            }
          }
        }

        application_observability "feature" {
          metrics_destinations = [otelcol.exporter.prometheus.metrics.input]
          logs_destinations    = [otelcol.exporter.loki.logs.input]
          traces_destinations  = [otelcol.exporter.otlp.traces.input]
        }

        otelcol.exporter.prometheus "metrics" {
          add_metric_suffixes = true
          forward_to          = [prometheus.remote_write.metrics.receiver]
        }

        prometheus.remote_write "metrics" {
          endpoint {
            url = "http://prometheus:9090/api/v1/write"
          }
        }

        otelcol.exporter.loki "logs" {
          forward_to = [loki.write.logs.receiver]
        }

        loki.write "logs" {
          endpoint {
            url = "http://loki:3100/loki/api/v1/push"
          }
        }

        otelcol.exporter.otlp "traces" {
          client {
            endpoint = "http://tempo:4317"
            tls {
              insecure = true
            }
          }
          retry_on_failure {
            enabled          = true
            initial_interval = "5s"
            max_interval     = "30s"
            max_elapsed_time = "5m"
          }
          sending_queue {
            enabled = true
          }
        }
        """;

    [Fact]
    public async Task Its_configuration_is_valid()
    {
        var code = await InvokeAsync(
            [ValidateCommand.Create(new HostInspection())], "validate", Write("c.alloy", Configuration));

        // The chart lets everybody in the cluster send.
        var findings = Errors.ToString().Split('\n')
            .Where(line => line.Contains(": warning: ", StringComparison.Ordinal));
        Assert.All(findings, line => Assert.EndsWith("[open-listener]", line, StringComparison.Ordinal));
        Assert.Equal(0, code);
    }
}
