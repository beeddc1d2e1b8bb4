using System.Security.Cryptography;
using System.Text;

namespace Weir.Node.Alerting.Rules;

/// <summary>A compiled rule of a rule file or of the short form.</summary>
internal sealed record AlertRule(string Name, RuleExpression Expression)
{
    /// <summary>Unique, and independent of the expression: a new threshold does not restart the alerts.</summary>
    public string Id { get; init; } = Name;

    public TimeSpan For { get; init; }

    public TimeSpan KeepFiringFor { get; init; }

    public Dictionary<string, AlertTemplate> Labels { get; init; } = [];

    public Dictionary<string, AlertTemplate> Annotations { get; init; } = [];

    /// <summary>Changes with any part of the rule.</summary>
    public string Digest => Hash([
        Id, Expression.Text, $"{For} {KeepFiringFor}", .. Expression.Counters.Select(counter => counter.Id),
        .. Annotations.Select(one => one.Key + one.Value.Text)]);

    /// <returns>16 hexadecimal digits that are the same on every node.</returns>
    public static string Hash(params IEnumerable<string> parts) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', parts))), 0, 8);
}
