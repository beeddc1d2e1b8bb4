using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Gaps = System.Collections.Generic.Dictionary<
    Weir.Routing.Configuration.Values.Value, (Weir.Routing.Configuration.Library.YamlGap Gap, long Line)>;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>The tenants in a file whose values are probably mistakes. Each id maps to a message with the line and the
/// fix.</summary>
internal sealed class TenantMistakes
{
    /// <summary>Tenants with a value that Weir cannot send. Their data is held in the spool.</summary>
    public Dictionary<string, string> Held { get; } = [];

    /// <summary>Tenants with a value that is empty or has an invisible character. That may be intended, so their data
    /// is sent.</summary>
    public Dictionary<string, string> Suspect { get; } = [];
}

/// <summary>A <c>tenants_file</c>. The last valid contents stay in force while the file is broken, empty or
/// missing.</summary>
internal sealed class TenantsFile(string path, ISettingFiles files, TimeProvider time)
{
    /// <summary>The most tenants in a file, which is the highest value of <c>max_tenants</c>.</summary>
    private const int TenantsMax = 100_000;

    /// <summary>New contents must stay the same for this long: a half-written list is often valid YAML.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromMilliseconds(500);

    private (string? Text, string Problem)? _read;

    /// <summary>The tenants of the last valid contents; null until the file has been valid once.</summary>
    public IReadOnlyList<TenantOptions>? Tenants { get; private set; }

    /// <summary>The probable mistakes in <see cref="Tenants"/>.</summary>
    public TenantMistakes Mistakes { get; private set; } = new();

    /// <summary>A note about the first tenant in <see cref="TenantMistakes.Suspect"/>, with the number of further such
    /// tenants; null if there is none.</summary>
    public Fault? Note => Mistakes.Suspect.FirstOrDefault() is ({ } tenant, var mistake)
        ? DestinationFaults.TenantSuspect.Create(tenant).With("error", $"{path}: {mistake}")
            with { More = Mistakes.Suspect.Count - 1 }
        : null;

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
        else if (Parse(read.Text, out var mistakes, out var problem) is { } tenants)
            (Tenants, Mistakes, Problem) = (tenants, mistakes, "");
        else Problem = $"{path}: {YamlCharacters.Explain(read.Text, problem)}";
        return true;
    }

    /// <param name="mistakes">The probable mistakes. A held tenant is returned with only its id.</param>
    /// <param name="problem">The first error that makes the file invalid, and its location. It never contains a
    /// secret.</param>
    /// <returns>The tenants; null if the file is invalid.</returns>
    public static IReadOnlyList<TenantOptions>? Parse(string text, out TenantMistakes mistakes, out string problem)
    {
        mistakes = new TenantMistakes();
        if (ParseItems(text, out var gaps, out problem) is not { } items) return null;
        var tenants = new List<TenantOptions>(items.Count);
        foreach (var item in items)
        {
            var place = $"tenants[{tenants.Count}]";
            var (gap, mistake) = FindMistakes(item, "", gaps).OrderBy(one => IsSendable(one.Gap)).FirstOrDefault();
            var tenant = mistake is null || IsSendable(gap)
                ? YamlOptionsReader.ReadSecret<TenantOptions>(item, place, out problem) : null;
            var findings = tenant is null ? mistakes.Held : mistakes.Suspect;
            // If the mistake makes the tenant invalid, read only its id. It is then held, and the other tenants work.
            if (tenant is null && mistake is not null)
            {
                var onlyId = new ObjectValue(((ObjectValue)item).Fields.Where(field => field.Key == "id"));
                tenant = YamlOptionsReader.ReadSecret<TenantOptions>(onlyId, place, out problem);
            }

            if (tenant is null) return null;
            if (mistake is not null) findings[tenant.Id] = mistake;
            tenants.Add(tenant);
        }

        if (TenantOptions.FindDuplicate(tenants) is not { } id) return tenants;
        problem = $"two tenants have the id \"{id}\"";
        return null;
    }

    private static bool IsSendable(YamlGap gap) => gap is YamlGap.Empty or YamlGap.Invisible;

    private static IEnumerable<(YamlGap Gap, string? Text)> FindMistakes(Value value, string parent, Gaps gaps)
    {
        if (gaps.Count == 0 || value is not ObjectValue map) yield break;
        foreach (var (key, field) in map.Fields)
        {
            if (!gaps.TryGetValue(field, out var found))
            {
                foreach (var below in FindMistakes(field, key, gaps)) yield return below;
            }
            else if (YamlSecrets.FindMistake(parent, key, found.Gap, IsSet) is var (message, hint))
            {
                yield return (found.Gap, $"line {found.Line}: {message}; {hint}");
            }
        }

        bool IsSet(string key) => map.TryGet(key, out var other) && !gaps.ContainsKey(other);
    }

    private static IReadOnlyList<Value>? ParseItems(string text, out Gaps gaps, out string problem)
    {
        Value root;
        try
        {
            root = AlloyYaml.ParseStrictly(text, out gaps);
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
