using Weir.Node.OperatingSystem;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>The kinds of messages that <c>WEIR_NOTIFY_ON</c> asks for.</summary>
[Flags]
internal enum NotifyTopics : byte { None = 0, Problems = 1, Errors = 2, Host = 4, Units = 8, Workloads = 16 }

/// <summary>Reads <c>WEIR_NOTIFY_ON</c>, which turns on alerts without an <c>alerting</c> block.</summary>
internal static class NotifyOn
{
    public const string Variable = WeirVariables.NotifyOn;

    private static readonly string[] Words = ["problems", "errors", "host", "units", "workloads"];
    private static readonly char[] Separators = [',', ' ', '\t'];

    /// <summary>The rule that <c>errors</c> stands for.</summary>
    public static AlertRuleOptions ErrorRule { get; } =
        new() { Name = "NewError", Filter = "level>=error", IsNew = true };

    /// <summary>Whether a rule in the <c>alerting</c> block replaces <see cref="ErrorRule"/>, which would duplicate its
    /// messages.</summary>
    public static bool Replaces(AlertRuleOptions rule) =>
        rule.IsNew && (rule.Name == ErrorRule.Name || (rule.Filter == ErrorRule.Filter && rule.Tenants.Count == 0));

    /// <param name="faults">Receives a fault for each unknown word.</param>
    public static NotifyTopics Parse(string? text, List<Fault> faults)
    {
        var topics = NotifyTopics.None;
        foreach (var word in (text ?? "").Split(Separators, StringSplitOptions.RemoveEmptyEntries).Distinct())
        {
            var index = Array.FindIndex(Words, known => known.Equals(word, StringComparison.OrdinalIgnoreCase));
            // An unknown word could be a misspelt "problems", and a typo must not turn off problem alerts.
            topics |= index < 0 ? NotifyTopics.Problems : (NotifyTopics)(1 << index);
            if (index < 0)
                faults.Add(NotificationFaults.UnknownTopic.Create(word).With("meant", Suggestion.Closest(word, Words)));
        }

        return topics == NotifyTopics.None ? NotifyTopics.Problems : topics;
    }
}
