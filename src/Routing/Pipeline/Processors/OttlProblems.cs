using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Processors;

/// <summary>Reports invalid OTTL statements and conditions when the configuration loads.</summary>
internal static class OttlProblems
{
    /// <summary>Checks that the context belongs to the signal, and reports a problem if not. Otherwise its fields would
    /// be read from the wrong type of message.</summary>
    public static bool Fits(OptionProblems problems, string block, OtlpSignal signal, OttlContext context)
    {
        var own = OttlContexts.Of(signal);
        if (own.Contains(context)) return true;
        problems.Add(block, $"{signal.ToString().ToLowerInvariant()} have no context {OttlContexts.NameOf(context)}",
            $"use one of {string.Join(", ", own.Select(OttlContexts.NameOf))}");
        return false;
    }

    public static void Check(OptionProblems problems, string block, string condition, OttlContext context)
    {
        try
        {
            OttlCondition.Parse(condition, context);
        }
        catch (OttlException fault)
        {
            problems.Add(block, fault.Message);
        }
    }

    public static void CheckStatement(OptionProblems problems, string block, string statement, OttlContext context)
    {
        try
        {
            OttlStatement.Parse(statement, context);
        }
        catch (OttlException fault)
        {
            problems.Add(block, fault.Message);
        }
    }
}
