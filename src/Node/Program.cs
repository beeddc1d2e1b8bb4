using System.CommandLine;
using Weir.Node;
using Weir.Node.Migration.Takeover;
using Weir.Node.Platform.Http.Certificates;
using Weir.Node.Terminal;

IssuerDownloads.Restrict();
return await CommandLine.InvokeAsync(
    WeirCommand.Create(), ForeignCommandLine.Translate(ForeignCommandLine.ProgramName, args),
    new InvocationConfiguration { ProcessTerminationTimeout = null });
