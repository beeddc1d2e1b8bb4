using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Listeners on 0.0.0.0 of a dual-stack host. Alloy and Promtail accept IPv6 on that address; Weir does
/// not.</summary>
internal sealed class Ipv4ListenerCheck(IHostInspection host) : IConfigurationCheck
{
    public const string Code = "ipv4-only-listener";

    private const string Wildcard = "0.0.0.0";

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        if (!host.IsDualStack) return;
        foreach (var component in configuration.Components)
        foreach (var (body, argument) in AddressesOf(component))
        {
            var address = body.Text(argument);
            if (address.Split(':')[0] != Wildcard) continue;
            var both = address == Wildcard ? "::" : $"[::]{address[Wildcard.Length..]}";
            findings.Add(Code, body.PlaceOf(argument),
                "on this host, 0.0.0.0 accepts only IPv4, while Alloy and Promtail also accept IPv6 on it",
                $"to accept both, set {argument} = \"{both}\"");
        }
    }

    private static IEnumerable<(BodyView Body, string Argument)> AddressesOf(ComponentView component) =>
        component.Name switch
        {
            "otelcol.receiver.otlp" => In(component, "endpoint", "grpc", "http"),
            "loki.source.syslog" => In(component, "address", "listener"),
            "loki.source.gelf" => [(component.Body, "listen_address")],
            "faro.receiver" => In(component, "listen_address", "server"),
            "loki.source.api" or "prometheus.receive_http" or "loki.source.heroku" or "loki.source.awsfirehose" =>
                In(component, "listen_address", "http"),
            _ => [],
        };

    private static IEnumerable<(BodyView, string)> In(
        ComponentView component, string argument, params string[] blocks) =>
        component.Body.Blocks.Where(block => blocks.Contains(block.Name)).Select(block => (block, argument));
}
