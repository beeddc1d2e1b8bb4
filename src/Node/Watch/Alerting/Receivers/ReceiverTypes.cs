namespace Weir.Node.Watch.Alerting.Receivers;

/// <summary>Finds the type of a receiver by its name or by its host.</summary>
internal static class ReceiverTypes
{
    /// <summary>All receiver types. It is settable so that tests can add their own.</summary>
    public static IReceiverType[] All { get; set; } =
    [
        new AlertmanagerReceiver(),
        new WebhookReceiver(),
        new SlackReceiver(),
        new DiscordReceiver(),
        new NtfyReceiver(),
    ];

    /// <param name="name">The configured type; "" selects the type by the host.</param>
    public static IReceiverType? Find(string name, string host) =>
        Array.Find(All, type => name.Length > 0 ? type.Name == name : type.Hosts.Contains(host));

    /// <summary>Finds the service behind a host. It can differ from the configured type, because Discord accepts
    /// Slack's format, for example.</summary>
    /// <returns>The type whose public service has this host or a parent domain of it.</returns>
    public static IReceiverType? FindService(string host) => Array.Find(
        All, type => type.Hosts.Any(own => $".{host}".EndsWith($".{own}", StringComparison.Ordinal)));
}
