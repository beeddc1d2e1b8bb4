using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Weir.Node.OperatingSystem.Http.Certificates;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Watch.Alerting;

/// <summary>Adds a note to each component whose <c>cert_file</c> or <c>cert_pem</c> expires soon. It finds certificates
/// through the options' schema, so it covers both clients and listeners. Thread-safe.</summary>
internal sealed class OwnCertificates(TimeProvider time)
{
    /// <summary>The limit on certificates checked for one component. A tenants file can name many more.</summary>
    private const int CertificatesMax = 1000;

    private static readonly TimeSpan ReadEvery = TimeSpan.FromMinutes(1);
    private static readonly HostCheckOptions Defaults = new();

    private readonly Lock _gate = new();

    /// <summary>The results of the certificate checks, by component id. Each pass over the files replaces the whole
    /// dictionary.</summary>
    private volatile Dictionary<string, Reading> _readings = [];

    /// <summary>The task that last read the certificate files. The node never waits for it, because a mount can
    /// hang.</summary>
    public Task Pass { get; private set; } = Task.CompletedTask;

    /// <summary>Adds the notes of the last finished pass, and starts another if one is due.</summary>
    public IReadOnlyList<ComponentState> AddNotes(IReadOnlyList<ComponentState> components)
    {
        lock (_gate)
        {
            if (Pass.IsCompleted && components.Any(IsStale)) Pass = Task.Run(() => ReadAll(components));
        }

        return [.. components.Select(AddNote)];
    }

    private bool IsStale(ComponentState component) => !_readings.TryGetValue(component.Id, out var reading)
        || !ReferenceEquals(reading.Options, component.Options) || time.GetElapsedTime(reading.At) >= ReadEvery;

    private ComponentState AddNote(ComponentState component) =>
        _readings.TryGetValue(component.Id, out var reading) && reading.Notes.Count > 0
            ? component with { Health = component.Health.Add(reading.Notes, reading.Since) } : component;

    private void ReadAll(IReadOnlyList<ComponentState> components)
    {
        var alerting = components.Select(component => component.Options).OfType<AlertingOptions>().FirstOrDefault();
        var days = (alerting?.HostChecks ?? Defaults).CertificateDays;
        var readings = new Dictionary<string, Reading>();
        foreach (var component in components)
            readings[component.Id] = IsStale(component) ? Read(component, days) : _readings[component.Id];
        _readings = readings;
    }

    private Reading Read(ComponentState component, int days)
    {
        List<Fault> notes = [];
        if (days > 0 && component.Options is { } options)
        {
            var loaded = (component.Component as ILoadedOptions)?.LoadedOptions ?? [];
            var sources = loaded.Prepend(options).SelectMany(FindSources).Distinct().Take(CertificatesMax);
            notes.AddRange(sources.Select(source => Check(source, days)).OfType<Fault>());
        }

        var before = _readings.GetValueOrDefault(component.Id);
        var since = before?.Notes.Count > 0 ? before.Since : time.GetUtcNow();
        return new Reading(component.Options, time.GetTimestamp(), notes, since);
    }

    private static IEnumerable<Source> FindSources(object? block)
    {
        if (block is null) return [];
        if (block is IEnumerable<object> repeated) return repeated.SelectMany(FindSources);
        var schema = RecordSchema.Of(block.GetType());
        var below = schema.Blocks.Values.SelectMany(slot => FindSources(slot.Get(block)));
        var source = new Source(Get("cert_file"), Get("cert_pem"));
        return source.Path.Length + source.Pem.Length > 0 ? below.Prepend(source) : below;

        string Get(string name) => schema.Arguments.GetValueOrDefault(name)?.Get(block) as string ?? "";
    }

    private Fault? Check(Source source, int days)
    {
        var chain = new X509Certificate2Collection();
        try
        {
            chain.ImportFromPem(source.Path.Length > 0 ? File.ReadAllText(source.Path) : source.Pem);
            if (chain.MinBy(certificate => certificate.NotAfter) is not { } first) return null;
            var left = first.NotAfter.ToUniversalTime() - time.GetUtcNow().UtcDateTime;
            var lifetime = first.NotAfter - first.NotBefore;
            var shareLeft = lifetime > TimeSpan.Zero ? left / lifetime : 0;
            if (!CertificateExpiry.IsDue(left, shareLeft, days)) return null;
            return ComponentFaults.CertificateExpiring.Create(source.Path.Length > 0 ? source.Path : "cert_pem")
                .With("name", CertificateText.Quote(first.Subject)).With("date", CertificateText.Format(first.NotAfter))
                .With("has_expired", left <= TimeSpan.Zero).With("is_inline", source.Path.Length == 0);
        }
        catch (Exception unusable)
            when (unusable is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return null; // the component itself reports an unusable certificate
        }
        finally
        {
            foreach (var certificate in chain) certificate.Dispose();
        }
    }

    private sealed record Source(string Path, string Pem);

    /// <param name="At">A timestamp of the monotonic clock.</param>
    private sealed record Reading(object? Options, long At, List<Fault> Notes, DateTimeOffset Since);
}
