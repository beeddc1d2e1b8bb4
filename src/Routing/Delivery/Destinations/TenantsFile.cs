using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Ports;
using Gaps = System.Collections.Generic.Dictionary<
    Weir.Routing.Configuration.Values.Value, (Weir.Routing.Configuration.Library.YamlGap Gap, long Line)>;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>A <c>tenants_file</c>. The last valid contents stay in force while the file is broken, empty or
/// missing.</summary>
internal sealed class TenantsFile(string path, ISettingFiles files, TimeProvider time)
{
    /// <summary>As many as <c>max_tenants</c> can allow.</summary>
    private const int TenantsMax = 100_000;

    /// <summary>New contents must stay the same for this long: a half-written list is often valid YAML.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromMilliseconds(500);

    private (string? Text, string Problem)? _read;

    /// <summary>Null until the file has been valid once.</summary>
    public IReadOnlyList<TenantOptions>? Tenants { get; private set; }

    /// <summary>Those of <see cref="Tenants"/> whose credentials cannot be used, by id, each with the line and the fix.
    /// Their data is held.</summary>
    public IReadOnlyDictionary<string, string> Held { get; private set; } = new Dictionary<string, string>();

    /// <summary>Why the current contents are not in force; "" if they are.</summary>
    public string Problem { get; private set; } = "";

    /// <returns>Whether the contents have changed.</returns>
    public async ValueTask<bool> ReadAsync(CancellationToken cancel)
    {
        var read = await files.ReadAsync(path, cancel);
        if (read == _read) return false;
        if (_read is not null)
        {
            await Task.Delay(SettleTime, time, cancel);
            if (read != await files.ReadAsync(path, cancel)) return false;
        }

        _read = read;
        if (read.Text is null) Problem = read.Problem;
        else if (Parse(read.Text, out var held, out var problem) is { } tenants)
            (Tenants, Held, Problem) = (tenants, held, "");
        else Problem = $"{path}: {problem}";
        return true;
    }

    /// <param name="held">See <see cref="Held"/>. These tenants have only their id in the result.</param>
    /// <param name="problem">The first mistake and its place. It quotes no secret.</param>
    /// <returns>Null if there is a mistake.</returns>
    public static IReadOnlyList<TenantOptions>? Parse(
        string text, out Dictionary<string, string> held, out string problem)
    {
        held = [];
        if (ParseItems(text, out var gaps, out problem) is not { } items) return null;
        var tenants = new List<TenantOptions>(items.Count);
        foreach (var item in items)
        {
            var mistake = gaps.Count > 0 ? FindMistake(item, "", gaps) : null;
            var usable = mistake is null
                ? item : new ObjectValue(((ObjectValue)item).Fields.Where(field => field.Key == "id"));
            var tenant = RecordReader.ReadSecret<TenantOptions>(usable, $"tenants[{tenants.Count}]", out problem);
            if (tenant is null) return null;
            if (mistake is not null) held[tenant.Id] = mistake;
            tenants.Add(tenant);
        }

        if (TenantOptions.FindDuplicate(tenants) is not { } id) return tenants;
        problem = $"two tenants have the id \"{id}\"";
        return null;
    }

    private static string? FindMistake(Value value, string parent, Gaps gaps)
    {
        if (value is not ObjectValue map) return null;
        foreach (var (key, field) in map.Fields)
        {
            if (!gaps.TryGetValue(field, out var found))
            {
                if (FindMistake(field, key, gaps) is { } below) return below;
            }
            else if (YamlSecrets.FindMistake(parent, key, found.Gap, IsSet) is var (message, hint))
            {
                return $"line {found.Line}: {message}; {hint}";
            }
        }

        return null;

        bool IsSet(string key) => map.TryGet(key, out var other) && !gaps.ContainsKey(other);
    }

    private static IReadOnlyList<Value>? ParseItems(string text, out Gaps gaps, out string problem)
    {
        Value root;
        try
        {
            root = YamlValues.ParseStrictly(text, out gaps);
        }
        catch (FunctionException malformed)
        {
            (gaps, problem) = ([], malformed.Message);
            return null;
        }

        if (root is ObjectValue map && map.Fields.ToList() is [{ Key: "tenants", Value: var list }]) root = list;
        problem = root switch
        {
            NullValue or ArrayValue { Elements.Count: 0 } => "the file lists no tenants",
            ArrayValue { Elements.Count: > TenantsMax } => $"the file lists more than {TenantsMax} tenants",
            ArrayValue => "",
            _ => "expected only the key \"tenants\", with a list of items such as \"- id: shop\"",
        };
        return problem.Length == 0 ? ((ArrayValue)root).Elements : null;
    }
}
