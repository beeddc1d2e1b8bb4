using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds listeners on 0.0.0.0 of a dual-stack host. Alloy and Promtail accept IPv6 on that address; Weir does
/// not.</summary>
internal sealed class Ipv4ListenerCheck(IHostInspection host) : IConfigurationCheck
{
    public const string Code = "ipv4-only-listener";

    private const string Wildcard = "0.0.0.0";

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        if (!host.IsDualStack) return;
        foreach (var body in configuration.Bodies)
        {
            if (body.Listener?.Address is not { } argument) continue;
            var address = body.Text(argument);
            if (address.Split(':')[0] != Wildcard) continue;
            var both = address == Wildcard ? "::" : $"[::]{address[Wildcard.Length..]}";
            findings.Add(Code, body.PlaceOf(argument),
                "on this host, 0.0.0.0 accepts only IPv4, while Alloy and Promtail also accept IPv6 on it",
                $"to accept both, set {argument} = \"{both}\"");
        }
    }
}
