using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.Watch.Alerting.Receivers;
using Weir.Protocol.Cluster;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>A valid receiver, and the alerts that it gets.</summary>
internal sealed class AlertReceiver(AlertReceiverOptions options, IReceiverType type, Uri url)
{
    private readonly Dictionary<string, GoRegex?> _match = options.Match.ToDictionary(
        label => label.Key, label => GoRegex.TryCompileAnchored(label.Value, out var regex, out _) ? regex : null);

    public AlertReceiverOptions Options => options;

    public string Name => options.Name;

    public IReceiverType Type => type;

    /// <summary>The capitalized type name, such as <c>Slack</c>. Hashes use this spelling, because the writers of a
    /// fleet compare them.</summary>
    public string TypeId => char.ToUpperInvariant(type.Name[0]) + type.Name[1..];

    /// <summary>The receiver's URL, which must be treated as a secret.</summary>
    public Uri Url => url;

    /// <summary>A hash that is equal on two writers if a message through either reaches the same people in the same
    /// form. It covers headers and the username, which can select a tenant, but not passwords, certificates or
    /// proxies.</summary>
    public string Identity => AlertRule.Hash([
        Name, TypeId, url.AbsoluteUri, options.Body.Reveal(), options.Http.BasicAuth?.Username ?? "",
        .. options.Http.HttpHeaders.OrderBy(header => header.Key, StringComparer.Ordinal)
            .SelectMany(header => header.Value.Select(value => $"{header.Key}: {value.Reveal()}")),
    ]);

    /// <summary>The body template; null unless the receiver is a webhook with a <c>body</c>.</summary>
    public BodyTemplate? Body { get; private init; }

    /// <summary>Whether the receiver gets the findings of host checks. <see cref="AlertSettings"/> sets this before the
    /// receiver is used.</summary>
    public bool TakesFindings { get; set; }

    /// <summary>Whether the receiver gets the findings about Kubernetes workloads.</summary>
    public bool TakesWorkloads { get; set; }

    /// <summary>Whether quoted text keeps e-mail addresses and other personal data.</summary>
    public bool GetsPersonalData { get; set; }

    public TimeSpan GroupInterval => options.GroupInterval ?? TimeSpan.FromMinutes(5);

    /// <summary>The pause after a message: Slack and Telegram allow one a second. ntfy allows a burst of 60, and the
    /// others announce their limits with status 429.</summary>
    public TimeSpan Pause => TimeSpan.FromSeconds(type.IsChat ? 1 : 0);

    /// <returns>Null if the options are invalid; a fault is then added to the list.</returns>
    public static AlertReceiver? Create(AlertReceiverOptions options, List<Fault> faults)
    {
        var fault = AlertFaults.ReceiverInvalid.Create(options.Name);
        if (options.Url.IsEmpty) faults.Add(fault.With("empty", true));
        else if (!HttpAddress.TryParse(options.Url.Reveal().Trim(), out var url, out var error))
            faults.Add(fault.With("error", error));
        else if (!options.Body.IsEmpty) return CreateWithBody(options, url, faults);
        else if (ReceiverTypes.Find(options.Type, url.Host) is { } type) return new AlertReceiver(options, type, url);
        else faults.Add(fault.With("type", true));
        return null;
    }

    public HttpRequestMessage CreateRequest(INotification message) =>
        type.CreateRequest(Name, new UriBuilder(UserInfo.Without(url)), message);

    public bool Accepts(AlertRecord alert) => (options.Tenants.Count == 0 || options.Tenants.Contains(alert.Tenant))
        && (!HostCheckKind.IsFinding(alert) || (HostCheckKind.IsOfWorkload(alert) ? TakesWorkloads : TakesFindings))
        && _match.All(label => label.Value is { } pattern && Matches(alert, label.Key, pattern));

    /// <summary>Whether the receiver can accept at least some alerts of a rule.</summary>
    public bool MayAccept(AlertRule rule)
    {
        var named = rule.Expression.Scope.Tenants;
        var tenants = named.Count == 0 ? options.Tenants
            : [.. named.Where(tenant => options.Tenants.Count == 0 || options.Tenants.Contains(tenant))];
        if (tenants.Count == 0 && named.Count > 0) return false;
        return _match.All(label => label.Key == "tenant"
            ? tenants.Count == 0 || tenants.Any(tenant => label.Value?.IsMatch(tenant) == true)
            : RuleLabels.Predict(rule, label.Key) is not { } value || label.Value?.IsMatch(value) == true);
    }

    private static bool Matches(AlertRecord alert, string label, GoRegex pattern) =>
        pattern.IsMatch(alert.Labels.GetValueOrDefault(label, ""))
        || (label == RuleLabels.Service && alert.FormerServices.Any(name => pattern.IsMatch(name)))
        || (label == RuleLabels.Service && alert.ShownName.Length > 0 && pattern.IsMatch(alert.ShownName))
        || (label == RuleLabels.Scope && alert.Scope.Length > 0 && pattern.IsMatch(alert.Scope));

    private static AlertReceiver? CreateWithBody(AlertReceiverOptions options, Uri url, List<Fault> faults)
    {
        var error = "only the type webhook takes a body";
        if (options.Type is "" or "webhook" && BodyTemplate.Compile(options.Body.Reveal(), out error) is { } body)
            return new AlertReceiver(options, new TemplateWebhook(body), url) { Body = body };
        faults.Add(NotificationFaults.BodyInvalid.Create(options.Name).With("error", error));
        return null;
    }
}
