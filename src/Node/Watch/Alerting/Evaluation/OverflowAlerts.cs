using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Summarizes the conditions beyond the limit on alerts. There is one overflow alert for each combination of
/// the labels that receivers match on, so that every affected receiver is notified.</summary>
internal static class OverflowAlerts
{
    /// <summary>The name of the overflow label, and the prefix of an overflow condition's key.</summary>
    public const string Key = "overflow";

    /// <param name="exists">Whether there is an alert for a condition's key already.</param>
    public static List<Condition> Create(
        AlertPolicy policy, List<Condition> excess, IReadOnlyList<AlertReceiver> receivers, Func<string, bool> exists)
    {
        var routing = receivers.SelectMany(receiver => receiver.Options.Match.Keys).Append(AlertTracker.SeverityLabel)
            .Except([AlertTracker.NameLabel, AlertTracker.TenantLabel, Key]).Order(StringComparer.Ordinal).ToList();
        var routes = excess.Select(condition => new Part(condition, Label(policy, condition)))
            .GroupBy(part => Key + string.Concat(routing.Where(part.Alert.Labels.ContainsKey)
                .Select(name => $"\u001f{name}\u001e{part.Alert.Labels[name]}")))
            .OrderByDescending(route => exists(route.Key)).ToList();
        var merged = routes.Skip(AlertLimits.OverflowRoutesMax).SelectMany(route => route).GroupBy(part =>
            $"{Key}/{string.Join(',', receivers.Where(one => one.Accepts(part.Alert)).Select(one => one.Name))}");
        var kept = routing.Concat(policy.CommonLabels).ToHashSet();
        return [.. routes.Take(AlertLimits.OverflowRoutesMax).Concat(merged).Select(route => Sum(route, kept))];
    }

    private static AlertRecord Label(AlertPolicy policy, Condition condition)
    {
        var alert = new AlertRecord { Name = policy.Name, Tenant = policy.Tenant };
        AlertTracker.SetLabels(alert, condition);
        return alert;
    }

    private static Condition Sum(IGrouping<string, Part> route, HashSet<string> kept)
    {
        var (first, count) = (route.First(), route.Count());
        return new Condition(route.Key, alert =>
        {
            foreach (var (name, value) in first.Alert.Labels.Where(label => kept.Contains(label.Key)))
                alert.Labels[name] = value;
            alert.Labels[Key] = "true";
        })
        {
            Since = first.Condition.Since,
            IsLate = route.All(part => part.Condition.IsLate),
            Annotate = alert =>
            {
                first.Condition.Annotate?.Invoke(alert);
                alert.Annotations.Clear();
                alert.Annotations["summary"] = $"{Amount.Of(count, "more alert")} with this name";
                alert.IsExcess = true;
                alert.Value = count;
                alert.Example = "";
            },
        };
    }

    private sealed record Part(Condition Condition, AlertRecord Alert);
}
