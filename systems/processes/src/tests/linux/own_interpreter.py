# A script's shebang line can name an interpreter in the script's own directory. Virtual environments and Rails binstubs
# use such scripts.
import os, subprocess

os.symlink("/bin/sh", "shell")
with open("script", "w") as file:
    file.write(f"#!{os.getcwd()}/shell -e\necho \"$# $1 $2\"; false; echo not reached\n")
os.chmod("script", 0o755)
for program in "./script", os.path.abspath("script"):
    result = subprocess.run([program, "one", "two words"], capture_output=True, text=True)
    print(result.stdout, result.returncode, result.stderr)
