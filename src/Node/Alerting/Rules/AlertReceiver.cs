using Weir.Protocol.Cluster;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Alerting.Rules;

internal enum ReceiverType : byte { Alertmanager, Webhook, Slack, Discord, Ntfy }

/// <summary>A valid receiver, and the alerts that it gets.</summary>
internal sealed class AlertReceiver(AlertReceiverOptions options, ReceiverType type, Uri url)
{
    private readonly Dictionary<string, GoRegex?> _match = options.Match.ToDictionary(
        label => label.Key, label => GoRegex.TryCompileAnchored(label.Value, out var regex, out _) ? regex : null);

    public AlertReceiverOptions Options => options;

    public string Name => options.Name;

    public ReceiverType Type => type;

    /// <summary>A secret.</summary>
    public Uri Url => url;

    /// <returns>Null after adding a fault.</returns>
    public static AlertReceiver? Create(AlertReceiverOptions options, List<Fault> faults)
    {
        var fault = AlertFaults.ReceiverInvalid.Create(options.Name);
        if (options.Url.IsEmpty) faults.Add(fault.With("empty", true));
        else if (!HttpAddress.TryParse(options.Url.Reveal().Trim(), out var url, out var error))
            faults.Add(fault.With("error", error));
        else if (FindType(options.Type, url.Host) is { } type) return new AlertReceiver(options, type, url);
        else faults.Add(fault.With("type", true));
        return null;
    }

    public bool Accepts(AlertRecord alert) => (options.Tenants.Count == 0 || options.Tenants.Contains(alert.Tenant))
        && _match.All(label => label.Value?.IsMatch(alert.Labels.GetValueOrDefault(label.Key, "")) == true);

    private static ReceiverType? FindType(string name, string host) => (name, host) switch
    {
        ("alertmanager", _) => ReceiverType.Alertmanager,
        ("webhook", _) => ReceiverType.Webhook,
        ("slack", _) or ("", "hooks.slack.com" or "hooks.slack-gov.com") => ReceiverType.Slack,
        ("discord", _) or ("", "discord.com" or "discordapp.com" or "ptb.discord.com" or "canary.discord.com") =>
            ReceiverType.Discord,
        ("ntfy", _) or ("", "ntfy.sh") => ReceiverType.Ntfy,
        _ => null,
    };
}
