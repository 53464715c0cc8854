//! Drives a headless Chromium with real mouse clicks, using the Chrome debugging protocol (CDP) over the remote
//! debugging pipe.

use std::io::{BufRead, BufReader, Write};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

use serde_json::{Value, json};

/// The maximum time to wait for a message from the browser.
const TIMEOUT: Duration = Duration::from_mins(1);

const CHROMIUM_FLAGS: [&str; 9] = [
    "--headless",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--no-first-run",
    "--remote-debugging-pipe",
    "--window-size=1100,800",
];

/// A headless browser with a single page. The browser is killed on drop.
pub(crate) struct Chromium {
    process: Child,
    /// The pipe that carries requests to the browser.
    request_pipe: ChildStdin,
    messages: Receiver<Value>,
    last_request_id: u64,
    session_id: String,
    /// The errors and uncaught exceptions that were logged to the page's console.
    pub(crate) console_errors: Vec<String>,
    _profile_dir: tempfile::TempDir,
}

impl Chromium {
    /// Starts the browser. Panics with an installation hint if Chromium is missing.
    pub(crate) fn start() -> Chromium {
        Command::new("chromium").arg("--version").output().expect("this test needs `apt-get install chromium`");
        let profile_dir = tempfile::tempdir().expect("the profile directory can be created");
        // Chromium expects the debugging pipe on file descriptors 3 and 4.
        let mut process = Command::new("sh")
            .args(["-c", "exec chromium \"$@\" 3<&0 4>&1 </dev/null >/dev/null", "sh"])
            .args(CHROMIUM_FLAGS)
            .arg(format!("--user-data-dir={}", profile_dir.path().display()))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .expect("a shell");
        let input = process.stdin.take().expect("it is piped");
        let messages = spawn_message_reader(BufReader::new(process.stdout.take().expect("it is piped")));
        let (session, console_errors) = (String::new(), Vec::new());
        let mut browser = Chromium {
            process,
            request_pipe: input,
            messages,
            last_request_id: 0,
            session_id: session,
            console_errors,
            _profile_dir: profile_dir,
        };
        browser.open_page();
        browser
    }

    fn open_page(&mut self) {
        let page = self.send_request("Target.createTarget", &json!({ "url": "about:blank" }));
        let attach_response =
            self.send_request("Target.attachToTarget", &json!({ "targetId": page["targetId"], "flatten": true }));
        attach_response["sessionId"].as_str().expect("a session").clone_into(&mut self.session_id);
        for domain in ["Page", "Runtime", "Log"] {
            self.send_request(&format!("{domain}.enable"), &json!({}));
        }
        // Disable animations so that tests do not have to wait for smooth scrolling.
        let reduced_motion = json!({ "features": [{ "name": "prefers-reduced-motion", "value": "reduce" }] });
        self.send_request("Emulation.setEmulatedMedia", &reduced_motion);
    }

    /// Navigates to `url` and waits for the page to load.
    pub(crate) fn open(&mut self, url: &str) {
        let response = self.send_request("Page.navigate", &json!({ "url": url }));
        assert!(response.get("errorText").is_none(), "{url}: {response}");
        self.wait_for_event("Page.loadEventFired");
    }

    /// Evaluates a JavaScript expression in the page and returns its value.
    pub(crate) fn eval(&mut self, expression: &str) -> Value {
        let params = json!({ "expression": expression, "returnByValue": true, "awaitPromise": true });
        let response = self.send_request("Runtime.evaluate", &params);
        assert!(response.get("exceptionDetails").is_none(), "{expression}: {response}");
        response["result"]["value"].clone()
    }

    /// Returns whether a JavaScript expression evaluates to `true` in the page.
    pub(crate) fn eval_bool(&mut self, expression: &str) -> bool {
        self.eval(expression) == Value::Bool(true)
    }

    /// Clicks the first element that matches `selector`. Panics if the element is hidden or covered.
    pub(crate) fn click(&mut self, selector: &str) {
        let hit_test = self.eval(&format!(
            "(() => {{ const found = document.querySelector({selector:?});
                found.scrollIntoView({{ block: 'center', inline: 'center', behavior: 'instant' }});
                const box = found.getClientRects()[0];
                const [x, y] = [box.x + box.width / 2, box.y + box.height / 2];
                const hit = document.elementFromPoint(x, y);
                return [x, y, found.contains(hit) || hit.contains(found)]; }})()"
        ));
        assert_eq!(hit_test[2], true, "{selector} is hidden or covered: {hit_test}");
        for event_type in ["mousePressed", "mouseReleased"] {
            let mouse_event =
                json!({ "type": event_type, "x": hit_test[0], "y": hit_test[1], "button": "left", "clickCount": 1 });
            self.send_request("Input.dispatchMouseEvent", &mouse_event);
        }
    }

    /// Types `text` into the first element that matches `selector`.
    pub(crate) fn type_text(&mut self, selector: &str, text: &str) {
        self.click(selector);
        self.send_request("Input.insertText", &json!({ "text": text }));
    }

    /// Disables or enables the page's scripts, starting with the next page load.
    pub(crate) fn set_scripts_disabled(&mut self, disabled: bool) {
        self.send_request("Emulation.setScriptExecutionDisabled", &json!({ "value": disabled }));
    }

    /// Blocks until `event` arrives. Events that arrived before the most recent response do not count.
    pub(crate) fn wait_for_event(&mut self, event: &str) {
        while self.recv_message()["method"] != event {}
    }

    /// Sends a CDP request and returns its result. Console errors that arrive in the meantime are recorded.
    pub(crate) fn send_request(&mut self, method: &str, params: &Value) -> Value {
        self.last_request_id += 1;
        let mut message = json!({ "id": self.last_request_id, "method": method, "params": params });
        if !self.session_id.is_empty() {
            message["sessionId"] = self.session_id.as_str().into();
        }
        let mut bytes = message.to_string().into_bytes();
        bytes.push(0);
        self.request_pipe.write_all(&bytes).expect("the browser listens");
        loop {
            let mut response = self.recv_message();
            if response["id"] == self.last_request_id {
                assert!(response.get("error").is_none(), "{method}: {response}");
                return response["result"].take();
            }
        }
    }

    /// Returns the next message from the browser, and records the message if it reports an error.
    fn recv_message(&mut self) -> Value {
        let message = self.messages.recv_timeout(TIMEOUT).expect("the browser responds in time");
        let is_error = match message["method"].as_str() {
            Some("Runtime.exceptionThrown") => true,
            Some("Runtime.consoleAPICalled") => message["params"]["type"] == "error",
            Some("Log.entryAdded") => message["params"]["entry"]["level"] == "error",
            _ => false,
        };
        if is_error {
            self.console_errors.push(message["params"].to_string());
        }
        message
    }
}

impl Drop for Chromium {
    fn drop(&mut self) {
        let _ignored_result = self.process.kill();
        let _ignored_result = self.process.wait();
    }
}

/// Spawns a thread that parses the browser's NUL-terminated JSON messages and sends them to the returned channel.
fn spawn_message_reader(mut output: impl BufRead + Send + 'static) -> Receiver<Value> {
    let (sender, receiver) = channel();
    std::thread::spawn(move || {
        let mut bytes = Vec::new();
        while output.read_until(0, &mut bytes).is_ok_and(|count| count > 0) {
            bytes.pop();
            let message = serde_json::from_slice(&bytes).expect("a message is JSON");
            bytes.clear();
            if sender.send(message).is_err() {
                return;
            }
        }
    });
    receiver
}
