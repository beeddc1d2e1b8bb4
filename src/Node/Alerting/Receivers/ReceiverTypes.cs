namespace Weir.Node.Alerting.Receivers;

/// <summary>Finds the type of a receiver by its name or by its host.</summary>
internal static class ReceiverTypes
{
    /// <summary>Tests add their own types.</summary>
    public static IReceiverType[] All { get; set; } =
    [
        new AlertmanagerReceiver(),
        new WebhookReceiver(),
        new SlackReceiver(),
        new DiscordReceiver(),
        new NtfyReceiver(),
    ];

    /// <param name="name">"" lets the host decide.</param>
    public static IReceiverType? Find(string name, string host) =>
        Array.Find(All, type => name.Length > 0 ? type.Name == name : type.Hosts.Contains(host));

    /// <summary>A service can also accept the messages of another type, as Discord accepts Slack's.</summary>
    /// <returns>The type whose public service has this host or a parent domain of it.</returns>
    public static IReceiverType? FindService(string host) => Array.Find(
        All, type => type.Hosts.Any(own => $".{host}".EndsWith($".{own}", StringComparison.Ordinal)));
}
