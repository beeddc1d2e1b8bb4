using System.Globalization;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Listeners that want the same port: only the first gets it.</summary>
internal sealed class PortClashCheck : IConfigurationCheck
{
    private static readonly string[] AnyAddress = ["", "0.0.0.0", "::", "[::]"];

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        var taken = new List<Listener>();
        foreach (var listener in configuration.Components.SelectMany(ListenersOf))
        {
            if (listener.Port is "" or "0") continue; // unknown, or chosen by the system
            if (taken.Find(listener.ClashesWith) is { } first)
            {
                findings.Add("port-clash", listener.Body.PlaceOf(listener.Argument),
                    $"{first.Owner.Id} already listens on port {listener.Port}: only one of the two can receive data",
                    "use a different port for each listener");
            }
            else taken.Add(listener);
        }
    }

    private static IEnumerable<Listener> ListenersOf(ComponentView component) => component.Name switch
    {
        "otelcol.receiver.otlp" => BlocksOf(component, "grpc", "http")
            .Select(block => Listener.Of(component, block, "endpoint")),
        "loki.source.syslog" => BlocksOf(component, "listener")
            .Select(block => Listener.Of(component, block, "address") with { Protocol = block.Text("protocol") }),
        "loki.source.api" or "prometheus.receive_http" => BlocksOf(component, "http").Select(block => new Listener(
            component, block, "listen_port", block.Text("listen_address"),
            Convert.ToString(block.Value("listen_port"), CultureInfo.InvariantCulture) ?? "")),
        _ => [],
    };

    private static IEnumerable<BodyView> BlocksOf(ComponentView component, params string[] names) =>
        component.Body.Blocks.Where(block => names.Contains(block.Name));

    /// <param name="Argument">Has the port.</param>
    private sealed record Listener(ComponentView Owner, BodyView Body, string Argument, string Address, string Port)
    {
        public string Protocol { get; init; } = "tcp";

        /// <param name="argument">Has address and port.</param>
        public static Listener Of(ComponentView owner, BodyView body, string argument)
        {
            var endpoint = body.Text(argument);
            var colon = endpoint.LastIndexOf(':');
            return new Listener(
                owner, body, argument, colon < 0 ? "" : endpoint[..colon], colon < 0 ? "" : endpoint[(colon + 1)..]);
        }

        public bool ClashesWith(Listener other) => Port == other.Port && Protocol == other.Protocol
            && (Address == other.Address || AnyAddress.Contains(Address) || AnyAddress.Contains(other.Address));
    }
}
