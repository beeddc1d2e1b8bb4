using System.CommandLine;
using Weir.Node;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.OperatingSystem.Http.Certificates;
using Weir.Node.OperatingSystem.Terminal;

IssuerDownloads.Restrict();
var arguments = ForeignCommandLine.Translate(ForeignCommandLine.ProgramName, args);
return await CommandLine.InvokeAsync(
    WeirCommand.CreateFor(arguments), arguments, new InvocationConfiguration { ProcessTerminationTimeout = null });
