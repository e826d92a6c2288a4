@echo Plumbline needs Linux: clone it in WSL2 (wsl --install -d Ubuntu-24.04), or open it in its dev container (.devcontainer) 1>&2
@exit /b 2
