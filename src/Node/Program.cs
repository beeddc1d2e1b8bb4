using System.CommandLine;
using Weir.Node;
using Weir.Node.Migration.Takeover;
using Weir.Node.Platform.Http.Certificates;
using Weir.Node.Terminal;

IssuerDownloads.Restrict();
var arguments = ForeignCommandLine.Translate(ForeignCommandLine.ProgramName, args);
return await CommandLine.InvokeAsync(
    WeirCommand.CreateFor(arguments), arguments, new InvocationConfiguration { ProcessTerminationTimeout = null });
