using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.Receivers;

/// <summary>One message, as a receiver type reads it: alerts with the same name and tenant.</summary>
internal interface INotification
{
    /// <summary>At least one alert, with the new ones first. Example lines that the receiver may not see are
    /// removed.</summary>
    IReadOnlyList<AlertRecord> Alerts { get; }

    /// <summary>Whether any alert of this name and tenant is firing, even if it is in another message. A receiver may
    /// close its incident when this is false.</summary>
    bool IsFiring { get; }

    /// <summary>The highest severity among the firing alerts, or among all if none fires: <c>critical</c>,
    /// <c>error</c>, <c>warning</c> or <c>info</c>.</summary>
    string Severity { get; }

    /// <summary>One line with the state, the name and the services. It has no free text from a log line.</summary>
    string Title { get; }

    /// <summary>One line with the name and the first alert's summary.</summary>
    string Summary { get; }

    /// <summary>Plain text for people. It can quote log lines.</summary>
    string Body { get; }

    /// <summary>A link to the first alert in the web UI; "" without an external URL, or if the link is too
    /// long.</summary>
    string Link { get; }

    string ExternalUrl { get; }

    /// <summary>Milliseconds since the epoch.</summary>
    long Now { get; }

    /// <summary>The labels that all messages about this incident share.</summary>
    IEnumerable<KeyValuePair<string, string>> GroupLabels { get; }

    /// <returns>A link to the alert in the web UI; "" without an external URL.</returns>
    string CreateLink(AlertRecord alert);

    string GetFingerprint(AlertRecord alert);
}
