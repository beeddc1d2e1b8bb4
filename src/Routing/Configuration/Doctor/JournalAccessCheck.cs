using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds journals that this user may not read.</summary>
internal sealed class JournalAccessCheck(IHostInspection host) : IConfigurationCheck
{
    public void Examine(ConfigurationView configuration, Findings findings)
    {
        foreach (var source in configuration.Named("loki.source.journal"))
        {
            if (host.FindJournalFault(source.Body.Text("path")) is not { } fault) continue;
            findings.Add("journal-access", source.Body.PlaceOf("path"),
                $"the journal cannot be read on this host: {fault.Cause}", fault.Remedy);
        }
    }
}
