// A set that a majority of the nodes stores. Each request may add an element, and returns all of them.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Text;
using System.Threading.Tasks;

static class Server {
    static readonly string[] Nodes = Environment.GetEnvironmentVariable("OCTO_ADDRESSES").Split(' ');

    static string Local(string added) {
        lock (Nodes) {
            File.AppendAllText("elements", added == "" ? "" : added + "\n");
            return File.ReadAllText("elements");
        }
    }

    static async Task<string> Majority(string added) {
        var pending = Nodes.Select(
            node => new WebClient().DownloadStringTaskAsync($"http://{node}:8000/local/{added}")).ToList();
        var replies = new List<string>();
        while (replies.Count <= Nodes.Length / 2 && pending.Count > 0) {
            var reply = await Task.WhenAny(pending);
            pending.Remove(reply);
            if (reply.Status == TaskStatus.RanToCompletion)
                replies.Add(reply.Result);
        }
        return replies.Count > Nodes.Length / 2 ? string.Concat(replies) : null;
    }

    static async Task Serve(HttpListenerContext context) {
        var path = context.Request.Url.AbsolutePath.Split('/');
        var text = path[1] == "local" ? Local(path[2]) : await Majority(path[2]);
        context.Response.StatusCode = text == null ? 503 : 200;
        context.Response.Close(Encoding.ASCII.GetBytes(text ?? ""), false);
    }

    static void Main() {
        var listener = new HttpListener { Prefixes = { "http://*:8000/" } };
        listener.Start();
        while (true) {
            var context = listener.GetContext();
            Task.Run(() => Serve(context));
        }
    }
}
