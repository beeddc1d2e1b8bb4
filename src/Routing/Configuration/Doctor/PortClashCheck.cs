namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds listeners with the same port. Only the first one can bind it.</summary>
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

    private static IEnumerable<Listener> ListenersOf(ComponentView component)
    {
        foreach (var body in component.Body.All)
        {
            if (body.Listener is not { } names) continue;
            var address = body.Text(names.Address);
            var colon = address.LastIndexOf(':');
            if (names.Port is not null)
                yield return new Listener(component, body, names.Port, address, body.Text(names.Port), names.IsUdp);
            else if (colon >= 0)
                yield return new(component, body, names.Address, address[..colon], address[(colon + 1)..], names.IsUdp);
        }
    }

    /// <param name="Argument">The name of the argument that sets the port.</param>
    private sealed record Listener(
        ComponentView Owner, BodyView Body, string Argument, string Address, string Port, bool IsUdp)
    {
        public bool ClashesWith(Listener other) => Port == other.Port && IsUdp == other.IsUdp
            && (Address == other.Address || AnyAddress.Contains(Address) || AnyAddress.Contains(other.Address));
    }
}
