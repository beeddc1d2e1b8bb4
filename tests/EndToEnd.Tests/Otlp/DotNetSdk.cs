using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Weir.EndToEnd.Tests.Otlp;

/// <summary>An application with the OpenTelemetry SDK for .NET.</summary>
internal static class DotNetSdk
{
    /// <summary>Sends numbered log records and spans, and their count.</summary>
    /// <param name="service">Its name, which also begins what it sends.</param>
    /// <param name="address">Without a path.</param>
    public static Task SendAsync(string service, Uri address, OtlpExportProtocol protocol, int count) => Task.Run(() =>
    {
        var resource = ResourceBuilder.CreateEmpty().AddService(service, serviceInstanceId: "dotnet");
        using var source = new ActivitySource(service);
        using var meter = new Meter(service);
        using var traces = Sdk.CreateTracerProviderBuilder().SetResourceBuilder(resource).AddSource(service)
            .AddOtlpExporter(options => Configure(options, "v1/traces")).Build();
        using var metrics = Sdk.CreateMeterProviderBuilder().SetResourceBuilder(resource).AddMeter(service)
            .AddOtlpExporter(options => Configure(options, "v1/metrics")).Build();
        using var logs = LoggerFactory.Create(logging => logging.AddOpenTelemetry(options =>
        {
            options.IncludeFormattedMessage = true;
            options.SetResourceBuilder(resource).AddOtlpExporter(exporter => Configure(exporter, "v1/logs"));
        }));
        var logger = logs.CreateLogger(service);
        var counter = meter.CreateCounter<long>("numbered");
        for (var i = 0; i < count; i++)
        {
            using var activity = source.StartActivity($"{service} {i}");
            logger.LogInformation("{Service} {Number}", service, i);
            counter.Add(1);
        }

        // Each provider sends what it still has when it is disposed.
        void Configure(OtlpExporterOptions options, string path)
        {
            options.Protocol = protocol;
            options.Endpoint = protocol == OtlpExportProtocol.Grpc ? address : new Uri(address, path);
        }
    });
}
