using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Delivery.Counting;

/// <summary>The labels of a group as one string of bounded length.</summary>
internal static class GroupKey
{
    private const char AfterName = '\u001e', AfterValue = '\u001f';

    public static string Create(IReadOnlyDictionary<string, string> labels, CounterSpec spec)
    {
        var key = new StringBuilder();
        IEnumerable<string> names = spec.By;
        if (spec.IsWithout) names = labels.Keys.Except(spec.By).Order(StringComparer.Ordinal);
        foreach (var name in names)
        {
            var value = FaultText.Cut(labels.GetValueOrDefault(name, ""), CountLimits.LabelLengthMax);
            if (value.Length > 0 && key.Length + name.Length + value.Length + 2 <= CountLimits.GroupLengthMax)
                key.Append(name).Append(AfterName).Append(value.Replace(AfterValue, ' ')).Append(AfterValue);
        }

        return key.ToString();
    }

    public static Dictionary<string, string> Parse(string key)
    {
        var labels = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var label in key.Split(AfterValue))
            if (label.Split(AfterName, 2) is [var name, var value] && LabelText.IsName(name)) labels[name] = value;
        return labels;
    }
}
