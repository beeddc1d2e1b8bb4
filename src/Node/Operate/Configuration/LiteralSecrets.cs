using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Doctor;

namespace Weir.Node.Operate.Configuration;

/// <summary>Warns about credentials that are written into a candidate configuration.</summary>
internal static class LiteralSecrets
{
    /// <summary>Returns a warning for each literal credential. Call it only from CLI commands: it reads the modules
    /// that the file imports from the local disk, which a node must not do for a file that someone has sent to
    /// it.</summary>
    public static IEnumerable<string> Warn(SourceFile file) =>
        new ConfigurationReader(Stability.Experimental, new ConfigurationFormat(), new HostInspection())
            .ReadFiles([file]).Findings.Where(finding => finding.Code == PlainSecretCheck.Code)
            .Select(finding => $"{finding.Place}: {finding.Message}; {finding.Hint}");
}
