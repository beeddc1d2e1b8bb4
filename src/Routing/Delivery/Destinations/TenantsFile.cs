using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Ports;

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
        else if (Parse(read.Text, out var problem) is { } tenants) (Tenants, Problem) = (tenants, "");
        else Problem = $"{path}: {problem}";
        return true;
    }

    /// <param name="problem">The first mistake and its place. It quotes no secret.</param>
    /// <returns>Null if there is a mistake.</returns>
    public static IReadOnlyList<TenantOptions>? Parse(string text, out string problem)
    {
        if (ParseItems(text, out problem) is not { } items) return null;
        var tenants = new List<TenantOptions>(items.Count);
        foreach (var item in items)
        {
            var tenant = RecordReader.ReadSecret<TenantOptions>(item, $"tenants[{tenants.Count}]", out problem);
            if (tenant is null) return null;
            tenants.Add(tenant);
        }

        if (TenantOptions.FindDuplicate(tenants) is not { } id) return tenants;
        problem = $"two tenants have the id \"{id}\"";
        return null;
    }

    private static IReadOnlyList<Value>? ParseItems(string text, out string problem)
    {
        Value root;
        try
        {
            root = YamlValues.ParseStrictly(text);
        }
        catch (FunctionException malformed)
        {
            problem = malformed.Message;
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
