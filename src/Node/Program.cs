using System.CommandLine;
using Weir.Node;
using Weir.Node.Migration.Takeover;
using Weir.Node.Terminal;

return await CommandLine.InvokeAsync(
    WeirCommand.Create(), ForeignCommandLine.Translate(ForeignCommandLine.ProgramName, args),
    new InvocationConfiguration { ProcessTerminationTimeout = null });
